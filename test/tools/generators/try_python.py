"""Submits a job and reads it, its log and the fleet, with the client of openapi-python-client."""

import base64
import json
import os
import time

from sluice_client import AuthenticatedClient
from sluice_client.api.operator import operator_get_job, operator_get_status, operator_job_logs, operator_list_gpus, operator_submit_job

client = AuthenticatedClient(base_url=os.environ["SLUICE_URL"], token=os.environ["SLUICE_TOKEN"])
job = operator_submit_job.sync(client=client, body=os.environ["JOB"]).id
while operator_get_job.sync(job, client=client).phase != "succeeded":
    time.sleep(0.2)

lines = [json.loads(line)["result"] for line in operator_job_logs.sync(job, client=client).splitlines()]
size = sum(len(base64.b64decode(line["data"])) for line in lines)
assert len(operator_job_logs.sync(job, client=client, plain=True)) == size

gpus = operator_list_gpus.sync(client=client).gpus
assert operator_get_status.sync(client=client).devices.total == len(gpus)
error = operator_get_job.sync("99999", client=client).error
print(f"log={size} end={str(lines[-1]['end']).lower()} gpus={len(gpus)} error={error.kind}")
