# releases: a6ef82d8
# A job without a bid waits until somebody gives it one.
echo '{kind: Tenant, name: drafts, billing: internal}' | sluice policy apply --yes -f -
id=$(echo '{kind: Job, name: draft, tenant: drafts, gang: {gpus: 1}, run: {command: ["true"]}}' | sluice job submit -)
sluice explain job "$id" >/dev/null
sleep 3
sluice job show "$id" -o json | grep -q '"phase": *"queued"'
sluice job cancel "$id" --yes
sluice tenant remove drafts --yes --reason "the trial is over"
