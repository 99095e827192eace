# Settings of the whole cluster. Amounts of policy are in this currency.
kind: Cluster
name: default
currency: USD
maxGrace: 10m
miningLease: 24h
minDwell: 10m
horizon: 1h
# How restless one round may be: devices that take up something else (0 or left
# out: any number), and running jobs that it should stop at most.
maxMoves: 2000
maxPreemptions: 4
# What has to come in after all energy: from jobs, and from coins that are sold.
cashFloor: 20 USD/h
