kind: Tenant
name: &n research
