# A 4-GPU job whose bid is too low to start. It waits with reason PRICE until a
# target asks for more AI.
kind: Job
name: background-eval
tenant: research
gang: {gpus: 4, perNode: 4}
run:
  command: [sluice, practice, train, --steps, "200000"]
checkpoint: {signal: SIGTERM, grace: 10s, every: 10s, dir: "checkpoints/{job}"}
value: {bid: 0.02 USD/GPU-h, priority: low}
