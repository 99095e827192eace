# releases: a1e2795 ae490730
# Cancelling the first job of an array leaves the others.
id=$(sluice job submit - <<'JOB'
kind: Job
name: sweep
gang: {gpus: 1}
run: {command: [sleep, "600"]}
array: {indices: 0-1}
JOB
)
sluice job cancel "$id"
if sluice job show $((id + 1)) -o json | grep -q '"phase": *"cancelled"'; then exit 1; fi
sluice job cancel $((id + 1))
