# Two devices, anywhere.
kind: Job
name: train-moons
tenant: research
gang: {gpus: 2}
run:
  command: [sluice, practice, train, --steps, "60000"]
checkpoint: {signal: SIGTERM, grace: 10s, every: 10s, dir: "checkpoints/{job}"}
value: {bid: 0.35 USD/GPU-h}
