# releases: b4e9d63 a1e2795
# A job that is cancelled saves on its own signal.
id=$(sluice job submit - <<'JOB'
kind: Job
name: saver
gang: {gpus: 1}
run: {command: [sh, -c, 'trap "echo saved; exit 75" USR1; echo ready; while :; do sleep 0.1; done']}
checkpoint: {signal: SIGUSR1}
value: {bid: 2.00 USD/GPU-h}
JOB
)
until sluice job logs "$id" 2>&1 | grep -qx ready; do sleep 0.2; done
sluice job cancel "$id"
until sluice job logs "$id" | grep -qx saved; do sleep 0.2; done
