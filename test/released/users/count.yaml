kind: Job
name: count
gang: {gpus: 1}
checkpoint: {dir: "checkpoints/{job}"}
value: {bid: 2.00 USD/GPU-h}
run:
  command:
    - sh
    - -c
    - |
      step=0
      [ -z "$SLUICE_RESUME_PATH" ] || step=$(cat "$SLUICE_RESUME_PATH")
      trap 'leave=1' TERM
      echo "attempt $SLUICE_ATTEMPT begins at step $step."
      step=$((step + 100))
      while [ -z "$leave" ]; do sleep 0.2; done
      echo $step >"$SLUICE_CHECKPOINT_DIR/state"
      echo "{\"step\":$step,\"checkpoint\":true,\"path\":\"state\",\"answer\":true}" >>"$SLUICE_PROGRESS"
      exit 75
