kind: Target
name: ai-share
measure: devices
of: owned
use: trainning
min: 20%
max: 10%
glide: [{date: 2026-12-01, min: 5%}, {date: 2026-11-01, min: 120%}]
---
kind: Target
name: both
measure: device
use: coin/BTC
min: 20%
glide: [{date: 2026-12-01, min: 5%}]
