kind: Cluster
name: default
keepJobs: 5
