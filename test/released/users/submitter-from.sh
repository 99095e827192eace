# releases: 632227f8
# Each job of an array continues the checkpoint of an earlier array's first job, in a new folder.
cd "$(mktemp -d "$DATA/from.XXXXXX")"
cat >train.sh <<'SCRIPT'
mkdir out
echo "$SLURM_ARRAY_TASK_ID" >"$SLUICE_CHECKPOINT_DIR/state"
echo '{"step":1,"checkpoint":true,"parts":1,"path":"state"}' >>"$SLUICE_PROGRESS"
SCRIPT
best=$(sluice run --detach --array 0-1 -- sh train.sh)
sluice job wait "$best"
next=$(sluice run --detach --array 0-1 --attempts 1 --from "$best" -- sh -ec 'mkdir out; grep -x 0 "$SLUICE_RESUME_PATH"')
sluice job wait "$next"
