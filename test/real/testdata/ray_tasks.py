"""Runs one task on each of Ray's two nodes, and prints Sluice's names for them."""

import os
import time

import ray
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy


@ray.remote
def where() -> str:
    return os.environ["SLURMD_NODENAME"]


ray.init(address="127.0.0.1:6379")
while len(ray.nodes()) < 2:
    time.sleep(0.5)
places = [NodeAffinitySchedulingStrategy(node["NodeID"], soft=False) for node in ray.nodes()]
tasks = [where.options(scheduling_strategy=place).remote() for place in places]
print("tasks ran on", *sorted(ray.get(tasks)), flush=True)
