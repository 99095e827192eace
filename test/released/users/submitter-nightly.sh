# releases: b4e9d63 a1e2795
# A job saves below a directory that belongs to the agent's account.
id=$(sluice job submit - <<JOB
kind: Job
name: nightly
gang: {gpus: 1}
run: {command: [sh, -c, 'echo 1 >\$SLUICE_CHECKPOINT_DIR/state']}
checkpoint: {dir: "$DATA/{job}"}
limits: {attempts: 1}
value: {bid: 2.00 USD/GPU-h}
JOB
)
sluice job wait "$id"
