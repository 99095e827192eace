"""accelerate launch under srun, as its examples/slurm/submit_multinode.sh has it."""

import os
import subprocess
import sys
from pathlib import Path

from steps import end, told

TRAIN = """
import torch
from accelerate import Accelerator

accelerator = Accelerator(cpu=True)  # the GPUs of a demo are simulated
model = torch.nn.Linear(1, 1, bias=False)
torch.nn.init.zeros_(model.weight)
model, optimizer = accelerator.prepare(model, torch.optim.SGD(model.parameters(), lr=1))
accelerator.backward(-model(torch.tensor([accelerator.process_index + 1.0])).sum())
optimizer.step()
accelerator.print("weights", accelerator.gather(accelerator.unwrap_model(model).weight.detach()[0]).tolist(), flush=True)
accelerator.end_training()
"""
BATCH = """#!/bin/bash
#SBATCH --job-name=multinode -D . --output=O-%x --error=E-%x
#SBATCH --nodes=2 --ntasks-per-node=1 --gres=gpu:1 --time=00:20:00
export GPUS_PER_NODE=1
head_node_ip=127.0.0.1  # the nodes of a demo are no hosts
export LAUNCHER="accelerate launch --multi_gpu \\
    --num_processes $((SLURM_NNODES * GPUS_PER_NODE)) \\
    --num_machines $SLURM_NNODES \\
    --rdzv_backend c10d \\
    --main_process_ip $head_node_ip \\
    --main_process_port $MASTER_PORT"
srun $LAUNCHER train.py
"""

Path("train.py").write_text(TRAIN)
Path("train.sh").write_text(BATCH)
os.environ["GLOO_SOCKET_IFNAME"] = "lo"
told("a training ends well", 0, subprocess.run(["sbatch", "--wait", "train.sh"], stdout=sys.stderr).returncode)
told("two nodes share their gradients", True, "weights [1.5, 1.5]" in Path("O-multinode").read_text())
end()
