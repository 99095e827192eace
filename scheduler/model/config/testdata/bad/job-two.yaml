kind: Target
name: a
---
kind: Job
name: b
