"""Ray: an actor on each GPU of the cluster says where it runs."""

import os
import time

import ray

ray.init(address="auto")
while ray.cluster_resources().get("GPU", 0) < 4:
    time.sleep(0.5)


@ray.remote(num_gpus=1)
class Worker:
    def where(self) -> str:
        return f"{os.environ['SLURMD_NODENAME']}:{os.environ['CUDA_VISIBLE_DEVICES']}"


workers = [Worker.remote() for _ in range(4)]
print("GPUs:", *sorted(ray.get([worker.where.remote() for worker in workers])))
