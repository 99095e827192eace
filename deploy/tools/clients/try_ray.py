"""Ray: a head and a worker are steps of one job, and the script is their driver."""

import os
import subprocess
import sys
from pathlib import Path

from steps import end, told

DRIVER = """
import os, time, ray

ray.init(address=os.environ["ip_head"])
while ray.cluster_resources().get("GPU", 0) < 2:
    time.sleep(0.5)

@ray.remote(num_gpus=1)
class Holder:
    def where(self):
        return os.environ["SLURMD_NODENAME"], ray.get_gpu_ids()

holders = [Holder.remote() for _ in range(2)]
places = ray.get([holder.where.remote() for holder in holders])
print("nodes", len({node for node, _ in places}), "GPUs", sum(len(gpus) for _, gpus in places), flush=True)
"""
BATCH = f"""#!/bin/bash
#SBATCH --nodes=2 --tasks-per-node=1 --gpus-per-task=1 --time=00:20:00 --output=ray.log
nodes=($(scontrol show hostnames "$SLURM_JOB_NODELIST"))
export ip_head=127.0.0.1:$MASTER_PORT  # the nodes of a demo are no hosts
size="--num-cpus=1 --num-gpus=$SLURM_GPUS_PER_TASK --object-store-memory=80000000 --disable-usage-stats --block"
srun --nodes=1 --ntasks=1 -w "${{nodes[0]}}" env HOME="$PWD" ray start --head --port="$MASTER_PORT" --include-dashboard=false --temp-dir="$PWD/t" $size &
until grep -q 'Ray runtime started' ray.log; do kill -0 $! || exit 1; sleep 1; done
srun --nodes=1 --ntasks=1 -w "${{nodes[1]}}" env HOME="$PWD" ray start --address "$ip_head" --min-worker-port=31000 --max-worker-port=31099 $size &
{sys.executable} -u driver.py
"""

# Ray stays on this machine. Without these it asks the metadata services of clouds where it runs,
# tells its makers that statistics are off, and listens on the machine's outer address.
Path("ray_bootstrap_config.yaml").write_text("provider: {type: local}\n")  # read from HOME
os.environ.update(RAY_USAGE_STATS_ENABLED="0", RAY_USAGE_STATS_REPORT_URL="none:", RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0", PYTHONUNBUFFERED="1")
Path("driver.py").write_text(DRIVER)
Path("ray.sh").write_text(BATCH)
told("the job ends with its driver", 0, subprocess.run(["sbatch", "--wait", "ray.sh"], stdout=sys.stderr).returncode)
told("actors hold a GPU on each node", True, "nodes 2 GPUs 2" in Path("ray.log").read_text())
end()
