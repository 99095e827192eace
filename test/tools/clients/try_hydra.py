"""Hydra's submitit launcher: a sweep of --multirun is an array."""

import subprocess
import sys
from pathlib import Path

from steps import end, records, told, until

APP = """
import os, pathlib, hydra

@hydra.main(version_base=None)
def main(cfg):
    if cfg.rate < 0:
        raise ValueError("a rate below 0")
    pathlib.Path(cfg.out, f"rate-{cfg.rate}").write_text(os.environ["SLURM_GPUS_ON_NODE"])

if __name__ == "__main__":
    main()
"""


def sweep(name: str, rates: str) -> int:
    launcher = ["hydra/launcher=submitit_slurm", f"hydra.launcher.name={name}", "hydra.launcher.gpus_per_node=2", "hydra.launcher.array_parallelism=2"]
    return subprocess.run([sys.executable, "app.py", "--multirun", f"+rate={rates}", f"+out={Path.cwd()}", *launcher], stdout=sys.stderr).returncode


def states(name: str) -> list[str]:
    return until(lambda: records("--array", "--name", name), lambda s: "RUNNING" not in s, 60)


Path("app.py").write_text(APP)
told("a sweep ends well", 0, sweep("good", "1,2,3"))
told("each run had its GPUs", ["2"] * 3, [p.read_text() for p in Path().glob("rate-*")])
told("its jobs", ["COMPLETED"] * 3, states("good"))
told("a run that fails fails the sweep", 1, sweep("bad", "-1"))
end()
