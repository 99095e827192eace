kind: Calendar
name: c
territory: RU-IRK
site: bratsk-1
forbids: [mine, breathe]
from: 2026-02-30
until: 2025-01-01
annual: {start: 15-11, end: 03-15}
