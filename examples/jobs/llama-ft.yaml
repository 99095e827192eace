# Most keys of a job, to start from. Program, paths, user, date and the job
# that has to succeed before are yours to fill in.
kind: Job
name: llama-ft
tenant: research
gang: {gpus: 8, perNode: 4, models: [RTX 3080], memory: 8GiB, elastic: {min: 4, max: 16, step: 4}}
run:
  command: [torchrun, train.py, --config, ft.yaml]
  workdir: /data/llama
  env: {HF_HOME: /data/hf}
  user: alice
  cpus: 8 per GPU
  memory: 60GiB per GPU
checkpoint: {signal: SIGUSR1, grace: 120s, every: 30m, dir: "/data/ckpt/{job}"}
value:
  bid: 2.10 USD/GPU-h
  priority: normal
  flex: 25%
  # deadline: YYYY-MM-DDT06:00:00Z
limits: {time: 48h, attempts: 5, preemptions: 3, protected: 30m, lease: 15m}
after: [{job: prepare-data, on: success}]
