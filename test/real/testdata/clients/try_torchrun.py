"""torchrun under srun: processes of two nodes find one another."""

import os
import subprocess
import sys
from pathlib import Path

from steps import records, expect, until

TRAIN = """
import os, sys, torch, torch.distributed as dist
dist.init_process_group("gloo")
rank = torch.tensor([dist.get_rank() + 1])
dist.all_reduce(rank)
if dist.get_rank() == 0:
    print("sum", rank.item(), "of", dist.get_world_size(), flush=True)
dist.barrier()
sys.exit(int(os.environ.get("FAILS", "0")))
"""
BATCH = f"""#!/bin/bash
#SBATCH --nodes=2 --ntasks-per-node=1 --gpus-per-node=1 --time=20 --output=%x.log
srun {sys.executable} -m torch.distributed.run --nnodes=$SLURM_NNODES --nproc_per_node=$SLURM_GPUS_ON_NODE \\
    --rdzv_id=$SLURM_JOB_ID --rdzv_backend=c10d --rdzv_endpoint=127.0.0.1:$MASTER_PORT --redirects=1 --tee=1 train.py
"""  # without the last options PyTorch 1.13 does not start under Python 3.11


def submit(name: str, *options: str) -> str:
    out = subprocess.run(["sbatch", "--parsable", "--job-name", name, *options, "train.sh"], check=True, stdout=subprocess.PIPE, text=True)
    return out.stdout.strip()


def ended(job: str) -> list[str]:
    return until(lambda: records("-j", job), lambda s: s[0] not in ("PENDING", "RUNNING"))


Path("train.py").write_text(TRAIN)
Path("train.sh").write_text(BATCH)
os.environ["GLOO_SOCKET_IFNAME"] = "lo"
good, bad = submit("good"), submit("bad", "--export=ALL,FAILS=3")
expect("a training ends well", ["COMPLETED"], ended(good))
expect("its processes on two nodes", True, "sum 3 of 2" in Path("good.log").read_text())
expect("a training fails", ["FAILED"], ended(bad))
