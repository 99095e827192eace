"""A PyTorch loop that survives stops. It trains a tiny model on processors.

torchrun train_torch.py [--sharded]
"""

import argparse

import torch
import torch.distributed as dist

import sluice.torch

parser = argparse.ArgumentParser()
parser.add_argument("--steps", type=int, default=150)
parser.add_argument("--every", type=float, default=900, help="seconds between periodic saves")
parser.add_argument("--sharded", action="store_true", help="save with torch.distributed.checkpoint")
args = parser.parse_args()

dist.init_process_group("gloo")
torch.manual_seed(dist.get_rank())
layers = torch.nn.Sequential(torch.nn.Linear(8, 16), torch.nn.Dropout(0.1), torch.nn.Linear(16, 1))
model = torch.nn.parallel.DistributedDataParallel(layers)
optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)
scheduler = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, args.steps)

state = {"model": model, "optimizer": optimizer, "scheduler": scheduler}
checkpointer = sluice.torch.Checkpointer(**state, every=args.every, sharded=args.sharded)
for step in range(checkpointer.resume(), args.steps):
    x = torch.randn(4, 8)
    loss = (model(x) - x.sum(1, keepdim=True)).pow(2).mean()
    optimizer.zero_grad()
    loss.backward()
    optimizer.step()
    scheduler.step()
    checkpointer.step(step + 1, args.steps, loss)

print("weights", torch.nn.utils.parameters_to_vector(model.parameters()).tolist(), flush=True)
dist.barrier()
dist.destroy_process_group()
