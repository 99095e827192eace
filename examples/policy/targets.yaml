# A fifth of the training-capable devices of site.yaml to AI by spring.
kind: Target
name: ai-share
scope: {site: hall-1}
measure: devices
of: owned
use: training
max: 60%
glide:
  - {date: 2026-12-01, min: 5%}
  - {date: 2027-03-01, min: 20%}
tier: 3
