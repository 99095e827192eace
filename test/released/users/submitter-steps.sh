# releases: a1e2795
# A server and its client run as two steps at once.
sluice slurm sbatch --wait --gres=gpu:1 --chdir=/tmp --output=/dev/null --export=NONE <<'SCRIPT'
#!/bin/sh
dir=$(mktemp -d)
srun sh -c "touch $dir/server; until [ -e $dir/client ]; do sleep 0.1; done" &
srun sh -c "touch $dir/client; until [ -e $dir/server ]; do sleep 0.1; done" &
wait
rm "$dir/server" "$dir/client" && rmdir "$dir"
SCRIPT
