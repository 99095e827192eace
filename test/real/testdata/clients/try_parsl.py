"""parsl: functions on pilot jobs, and the states that its provider reads."""

import os

import parsl
from parsl.config import Config
from parsl.executors import HighThroughputExecutor
from parsl.jobs.states import JobState
from parsl.launchers import SimpleLauncher, SrunLauncher
from parsl.providers import SlurmProvider
from steps import expect, until


variable = parsl.python_app(os.getenv)  # which workers know without this file


def provider(**more: object) -> SlurmProvider:
    p = SlurmProvider(**{"walltime": "00:05:00", "gpus_per_node": 1, "init_blocks": 1, "max_blocks": 1, "exclusive": False, "cmd_timeout": 60, **more})
    p.script_dir = os.getcwd()
    return p


def becomes(p: SlurmProvider, job: str, state: JobState) -> JobState:
    return until(lambda: p.status([job])[0].state, lambda s: s == state)


# A provider each: parsl forgets how a job ended with the next question.
alone, failing = provider(launcher=SimpleLauncher()), provider(launcher=SimpleLauncher())
bad = failing.submit("exit 3", 1)
late = provider(launcher=SimpleLauncher(), walltime="00:01:00")
overdue = late.submit("sleep 600", 1)
long = alone.submit("sleep 600", 1)
expect("a job that runs", JobState.RUNNING, becomes(alone, long, JobState.RUNNING))
expect("a job that fails", JobState.FAILED, becomes(failing, bad, JobState.FAILED))
expect("it cancels one", [True], alone.cancel([long]))
expect("a cancelled job", JobState.CANCELLED, alone.status([long])[0].state)
with parsl.load(Config(executors=[HighThroughputExecutor(label="two", address="127.0.0.1", max_workers_per_node=1, provider=provider(nodes_per_block=2, launcher=SrunLauncher()))])):
    expect("a function on two nodes", "2", variable("SLURM_NNODES").result(timeout=600))
expect("a job beyond its time", JobState.TIMEOUT, becomes(late, overdue, JobState.TIMEOUT))
