"""dask-jobqueue: workers as jobs."""

import sys

from dask.distributed import Client
from dask_jobqueue import SLURMCluster
from steps import records, expect, until


def cluster(name: str, **more: object) -> SLURMCluster:
    return SLURMCluster(
        **{
            "job_name": name, "cores": 1, "processes": 1, "memory": "1GB", "walltime": "00:10:00", "interface": "lo", "python": sys.executable,
            "log_directory": "logs", "local_directory": "/tmp", "job_extra_directives": ["--gpus=1"], **more,
        }
    )


def states(name: str) -> list[str]:
    return records("--name", name)


with cluster("dask-good") as good, Client(good) as client:
    good.scale(jobs=2)
    client.wait_for_workers(2, timeout=180)
    expect("workers", 2, len(client.scheduler_info()["workers"]))
    expect("a sum over them", 285, client.submit(sum, client.map(lambda n: n * n, range(10))).result())
    good.scale(jobs=1)
    expect("one is sent away", ["CANCELLED", "RUNNING"], until(lambda: sorted(states("dask-good")), lambda s: "CANCELLED" in s, 60))
expect("the cluster closes", ["CANCELLED"] * 2, until(lambda: states("dask-good"), lambda s: s == ["CANCELLED"] * 2, 60))

with cluster("dask-bad", job_script_prologue=["exit 3"]) as bad, cluster("dask-late", walltime="00:00:20") as late, Client(late) as client:
    bad.scale(jobs=1)
    late.scale(jobs=1)
    client.wait_for_workers(1, timeout=180)
    expect("a job that fails", "FAILED", until(lambda: states("dask-bad"), lambda s: "FAILED" in s)[0])
    expect("a worker runs out of time", "TIMEOUT", until(lambda: states("dask-late"), lambda s: "TIMEOUT" in s)[0])
