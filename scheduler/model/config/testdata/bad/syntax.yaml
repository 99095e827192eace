kind: Tenant
name: research
  guarantee: 8 GPU
