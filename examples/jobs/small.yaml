# One device, a low bid: it runs while mining pays less.
kind: Job
name: small-sweep
tenant: research
gang: {gpus: 1}
run:
  command: [sluice, practice, train, --steps, "100000"]
checkpoint: {signal: SIGTERM, grace: 10s, every: 10s, dir: "checkpoints/{job}"}
value: {bid: 0.12 USD/GPU-h}
