kind: Job
name: train
gang: {gpus: 10, perNode: 8, island: nvlink}
run:
  command: [python, train.py]
  secrets: [hf-token]
  user: root
array: {indices: 0-99%8}
