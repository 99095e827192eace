# releases: 632227f8
# A loop over an array's ids fetches one file from each job, and a later job finds what they have cached.
cd "$(mktemp -d "$DATA/scores.XXXXXX")"
cat >train.sh <<'SCRIPT'
echo "0.$SLURM_ARRAY_TASK_ID" >score
mkdir -p "$XDG_CACHE_HOME/whisper"
echo weights >"$XDG_CACHE_HOME/whisper/$1"
SCRIPT
first=$(sluice run --detach --array 0-1 -- sh train.sh $$)
sluice job wait "$first"
for id in "$first" $((first + 1)); do sluice job cp "$id:score" "score-$id"; done
test "$(cat "score-$first")" = 0.0
test "$(cat "score-$((first + 1))")" = 0.1
sluice run --attempts 1 -- sh -c "cat \$XDG_CACHE_HOME/whisper/$$ ~/.cache/whisper/$$"
