kind: Pool
coin: BTC
---
name: no-kind
---
kind: Cluster
name: other
---
kind: Sight
name: a
---
- just
- a list
