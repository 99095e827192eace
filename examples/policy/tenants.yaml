# The tenants that submit jobs, with their guarantees and prices.
kind: Tenant
name: research
guarantee: 8 GPU
borrow: 64 GPU
budget: 40000 USD/month
transferPrice: 1.60 USD/GPU-h
users:
  - {name: alice, account: alice}
---
kind: Tenant
name: default
transferPrice: 0.40 USD/GPU-h
