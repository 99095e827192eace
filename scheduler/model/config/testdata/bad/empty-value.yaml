kind: Tenant
name:
guarantee: null
users: []
borrow: {a: 1}
