#!/bin/sh
# The checkpoint protocol in plain shell. It counts to COUNT_TO, saves when
# it is told to, and goes on where it was.
: "${COUNT_TO:=1000}"
step=0
if [ -n "$SLUICE_RESUME_PATH" ]; then
    step=$(cat "$SLUICE_RESUME_PATH")
fi
echo "starts at step $step"
leave=
trap 'leave=1' TERM USR1
while [ "$step" -lt "$COUNT_TO" ] && [ -z "$leave" ]; do
    sleep 0.02
    step=$((step + 1))
    echo "{\"step\":$step,\"steps\":$COUNT_TO}" >> "$SLUICE_PROGRESS"
done
# The file first, whole, then the line that tells of it.
file=step-$step.txt
echo "$step" > "$SLUICE_CHECKPOINT_DIR/.$file" && mv "$SLUICE_CHECKPOINT_DIR/.$file" "$SLUICE_CHECKPOINT_DIR/$file"
bytes=$(wc -c < "$SLUICE_CHECKPOINT_DIR/$file")
digest=$(sha256sum "$SLUICE_CHECKPOINT_DIR/$file" | cut -d' ' -f1)
echo "{\"step\":$step,\"checkpoint\":true,\"path\":\"$file\",\"bytes\":$bytes,\"sha256\":\"$digest\"}" >> "$SLUICE_PROGRESS"
# Waiting for the answer is a courtesy to whoever reads the log.
tries=0
until grep -q "\"order\":\"\(acknowledged\|refused\)\",\"step\":$step\b" "$SLUICE_ORDERS" || [ $tries -ge 200 ]; do
    sleep 0.05
    tries=$((tries + 1))
done
grep -q "\"order\":\"acknowledged\",\"step\":$step\b" "$SLUICE_ORDERS" && echo "saved step $step: True"
[ "$step" -ge "$COUNT_TO" ] || exit 75
