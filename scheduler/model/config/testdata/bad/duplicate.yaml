kind: Tenant
name: research
guarantee: 8 GPU
guarantee: 9 GPU
---
kind: Tenant
name: ops
---
kind: Tenant
name: ops
