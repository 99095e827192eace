"""A short training that knows nothing of Sluice."""
import torch

weight = torch.zeros(1, requires_grad=True)
optimizer = torch.optim.SGD([weight], lr=0.1)
for _ in range(100):
    optimizer.zero_grad()
    (weight - 3).square().backward()
    optimizer.step()
print(f"weight {weight.item():.2f}")
