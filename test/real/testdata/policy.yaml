# Nothing here mines, so a GPU that does not train is parked.
kind: Cluster
name: default
currency: USD
minDwell: 1s
---
kind: Site
name: hall
zone: UTC
power: {cap: 20kW, halls: [{name: air, cap: 20kW, cooling: {pue: 1.20}}]}
tariff: flat
sharedPaths: ["{work}"]
---
kind: Tariff
name: flat
currency: USD
bands: [{price: 0.020 USD/kWh}]
---
kind: DeviceProfile
model: V100
training: {speed: 1.0, power: 300W}
idle: 30W
switch: {warmup: 1s}
---
kind: Tenant
name: default
transferPrice: 2 USD/GPU-h
