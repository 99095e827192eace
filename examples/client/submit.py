"""Submits a job and follows it to its end, with the package in proto/python.

SLUICE_URL=http://127.0.0.1:7080 SLUICE_TOKEN=... python submit.py job.yaml
"""

import sys
from pathlib import Path

import sluice

client = sluice.Client()
job = client.submit(Path(sys.argv[1]))
for piece in client.logs(job, follow=True):
    sys.stdout.buffer.write(piece)
    sys.stdout.buffer.flush()
status = client.wait(job)
print(f"job {job} {status.phase} with exit code {status.exit_code}", file=sys.stderr)
sys.exit(0 if status.phase == "succeeded" else 1)
