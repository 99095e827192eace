# A fifth of the training-capable devices of site.yaml to AI.
kind: Target
name: ai-share
scope: {site: hall-1}
measure: devices
of: owned
use: training
min: 20%
max: 60%
# To reach the share gradually, replace min by a path with your own days:
# glide: [{date: YYYY-MM-DD, min: 5%}, {date: YYYY-MM-DD, min: 20%}]
tier: 3
