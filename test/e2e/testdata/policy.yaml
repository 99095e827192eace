# A small policy with constant prices: nothing changes unless a test changes
# it. {pool} is filled in. Mining pays a little; a job's bid pays more.
kind: Cluster
name: default
currency: USD
minDwell: 1s
maxGrace: 5s
---
kind: Site
name: hall
zone: UTC
power: {cap: 20kW, halls: [{name: air, cap: 20kW, cooling: {pue: 1.20}}]}
tariff: flat
---
kind: Tariff
name: flat
currency: USD
bands: [{price: 0.020 USD/kWh}]
---
kind: Feed
name: rvn-hashprice
sources: [{value: "0.045"}]
currency: USD
unit: USD/MH/day
gate: {stale: 48h}
---
kind: Coin
name: RVN
algorithm: kawpow
hashprice: {feed: rvn-hashprice}
risk: {haircut: 4%}
---
kind: Wallet
name: practice
coin: RVN
address: practice
---
kind: Pool
name: practice
coin: RVN
endpoints: ["stratum+tcp://{pool}"]
scheme: FPPS
fee: 1%
wallet: practice
---
kind: Miner
name: practice
program: sluice
algorithms: [kawpow]
devices: [sim]
args: [practice, miner, --pool, "{pool.host}:{pool.port}", --worker, "{wallet.address}.{node}-{device.slot}", --api, "127.0.0.1:{api.port}"]
api: {kind: practice}
---
kind: DeviceProfile
model: RTX 3080
modes: [{algorithm: kawpow, hashrate: 46.4MH/s, power: 279W}]
training: {speed: 1.0, power: 300W}
idle: 22W
switch: {warmup: 1s}
---
kind: DeviceProfile
model: RTX 3070
modes: [{algorithm: kawpow, hashrate: 25.6MH/s, power: 150W}]
training: {speed: 0.68, power: 210W}
idle: 15W
switch: {warmup: 1s}
---
kind: Tenant
name: default
transferPrice: 0.20 USD/GPU-h
