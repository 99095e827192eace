"""Trains, and keeps an early best model in its folder. A job's first attempt waits halfway for its stop."""

import os
import time
from pathlib import Path

import torch

import sluice.torch

torch.manual_seed(0)
model = torch.nn.Linear(8, 1)
optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
checkpointer = sluice.torch.Checkpointer(model=model, optimizer=optimizer)
Path("out").mkdir(exist_ok=True)
for step in range(checkpointer.resume(), 40):
    x = torch.randn(4, 8)
    loss = (model(x) - x.sum(1, keepdim=True)).pow(2).mean()
    optimizer.zero_grad()
    loss.backward()
    optimizer.step()
    if step == 5:
        torch.save(model.state_dict(), "out/best.pt")
    checkpointer.step(step + 1, 40, loss)
    if step == 20 and os.environ.get("SLUICE_ATTEMPT") == "1":
        print("halfway on", os.environ["SLUICE_NODE"], flush=True)
        while True:
            time.sleep(0.1)
            checkpointer.step(step + 1, 40, loss)
torch.save(model.state_dict(), "out/model.pt")
print("trained on", os.environ.get("SLUICE_NODE"), "in", Path.cwd())
