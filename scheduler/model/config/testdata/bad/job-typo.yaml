kind: Job
name: train
gang:
  gpu_count: 8
run:
  command: python train.py
