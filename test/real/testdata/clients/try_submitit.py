"""submitit: functions as jobs, arrays, tasks on several nodes, and checkpoints."""

import os
import signal
import time

import submitit
from steps import expect, until


def multiply(a: int, b: int) -> int:
    return a * b


def rank() -> tuple[int, int, int]:
    env = submitit.JobEnvironment()
    return env.global_rank, env.num_tasks, len(env.hostnames)


def fail() -> None:
    raise ValueError("as it should")


def vanish() -> None:
    os._exit(3)


def overrun() -> None:
    signal.signal(signal.SIGUSR2, signal.SIG_IGN)  # else submitit ends it before its time is up
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    time.sleep(600)


class Resumes(submitit.helpers.Checkpointable):
    """Ends in its second run, which finds what the first one saved."""

    def __init__(self) -> None:
        self.runs = 0

    def __call__(self) -> int:
        self.runs += 1
        if self.runs == 1:
            time.sleep(600)
        return self.runs


def state(job: submitit.Job) -> str:
    return job.get_info(mode="force").get("State", "none")


def ended(job: submitit.Job) -> str:
    until(lambda: job.done(force_check=True), bool)
    return state(job)


def executor(**more: object) -> submitit.SlurmExecutor:
    ex = submitit.SlurmExecutor(folder="jobs", max_num_timeout=2)
    ex.update_parameters(**{"time": 5, "gpus_per_node": 1, "signal_delay_s": 5, **more})
    return ex


ex = executor(job_name="submitit")
one, bad, gone, long = ex.submit(multiply, 6, 7), ex.submit(fail), ex.submit(vanish), ex.submit(time.sleep, 600)
late = executor(additional_parameters={"time": "0:15"}).submit(overrun)
saves = ex.submit(Resumes())
expect("result of a function", 42, one.result())
expect("state of a job that ended well", "COMPLETED", until(lambda: state(one), lambda s: s != "RUNNING"))
expect("exception of a function", "FailedJobError", type(bad.exception()).__name__)
expect("state of a program that crashed", "FAILED", ended(gone))
expect("exception of a program that crashed", "UncompletedJobError", type(gone.exception()).__name__)
expect("state of a job that runs", "RUNNING", until(lambda: state(long), lambda s: s == "RUNNING"))
long.cancel()
expect("state of a cancelled job", "CANCELLED", ended(long).split()[0])
with ex.batch():
    several = [ex.submit(multiply, n, n) for n in range(4)]
expect("results of an array", [0, 1, 4, 9], [job.result() for job in several])
wide = executor(nodes=2, ntasks_per_node=2).submit(rank)
expect("ranks on two nodes", [(n, 4, 2) for n in range(4)], wide.results())
until(lambda: state(saves), lambda s: s == "RUNNING")
until(lambda: saves.stdout() or "", lambda text: "Loading pickle" in text or "Starting" in text, 30)
time.sleep(3)  # until the function sleeps
saves._interrupt(timeout=True)
expect("a checkpoint, requeued", 2, saves.result())
expect("state of a job beyond its time", "TIMEOUT", ended(late))
