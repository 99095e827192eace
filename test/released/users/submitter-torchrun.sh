# releases: b4e9d63 a1e2795 ae490730
# A bare torchrun finds no variable that would multiply its processes.
id=$(sluice job submit - <<'JOB'
kind: Job
name: launcher
gang: {gpus: 2}
run: {command: [sh, -c, 'test -z "$PET_NPROC_PER_NODE"']}
limits: {attempts: 1}
value: {bid: 2.00 USD/GPU-h}
JOB
)
sluice job wait "$id"
