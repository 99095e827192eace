kind: Target
name: ai-share
measure: power
of: active
use: mining
min: 20%
max: 10%
