# At least half of the training-capable devices to AI, while jobs last.
kind: Target
name: ai-share
measure: devices
of: owned
use: training
min: 50%
