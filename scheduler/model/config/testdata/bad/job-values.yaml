kind: Job
name: train
gang: {gpus: 10, perNode: 8}
run: {command: [python, train.py], user: root}
value: {priority: high, deadline: 2026-12-01T06:00:00Z}
after: [{job: train}]
