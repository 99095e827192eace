"""Snakemake with its Slurm executor: whole workflows, each in a folder of its own."""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from steps import end, records, told, until

RULES = """
rule all:
    input: expand("{n}.out", n=range(COUNT))

rule work:
    output: "{n}.out"
    resources: runtime=LIMIT, mem_mb=500, gpu=1
    shell: "COMMAND"
"""


def start(name: str, command: str, *options: str, count: int = 1, limit: str = "5") -> subprocess.Popen[str]:
    place = Path(name)
    place.mkdir()
    (place / "Snakefile").write_text(RULES.replace("COUNT", str(count)).replace("LIMIT", limit).replace("COMMAND", command))
    argv = [sys.executable, "-m", "snakemake", "--executor", "slurm", "--jobs", "4", "--latency-wait", "30", "--slurm-jobname-prefix", name]
    with open(place / "log", "w") as log:
        return subprocess.Popen([*argv, "--slurm-init-seconds-before-status-checks", "5", *options], cwd=place, stdout=log, stderr=subprocess.STDOUT, text=True)


def log(name: str) -> str:
    return (Path(name) / "log").read_text()


def said(name: str, words: str) -> str:
    return words if words in log(name) else log(name)[-600:]


good = start("good", "echo {wildcards.n} > {output}", count=2)
queue = start("queue", "echo {wildcards.n} > {output}", "--slurm-status-command", "squeue")
told("a workflow ends well", 0, good.wait())
told("its files", ["0", "1"], [Path("good", f"{n}.out").read_text().strip() for n in range(2)])
told("followed by squeue", 0, queue.wait())

script = start("script", "echo {wildcards.n} > {output}", "--slurm-pass-command-as-script")
array = start("array", "echo {wildcards.n} > {output}", "--slurm-array-jobs", "all", count=3)
bad = start("bad", "exit 3")
late = start("late", "sleep 600", limit="1")
told("commands by standard input", 0, script.wait())
told("an array", 0, array.wait())
told("a rule fails", 1, bad.wait())
told("its state", "SLURM status is: 'FAILED'", said("bad", "SLURM status is: 'FAILED'"))

# While it asks for states Snakemake forgets which jobs it has to cancel, so it asks seldom here.
stopped = start("stopped", "sleep 600", "--slurm-init-seconds-before-status-checks", "300")
number = until(lambda: re.findall(r"SLURM jobid (\d+)", log("stopped")), bool)[0]
until(lambda: records("-j", number), lambda s: s == ["RUNNING"])
os.kill(stopped.pid, signal.SIGINT)
stopped.wait()
told("Ctrl-C cancels its jobs", ["CANCELLED"], until(lambda: records("-j", number), lambda s: s == ["CANCELLED"], 60))

told("a rule runs out of time", 1, late.wait())
told("its state then", "SLURM status is: 'TIMEOUT'", said("late", "SLURM status is: 'TIMEOUT'"))
end()
