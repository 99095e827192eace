# A hall with one ASIC on the network, that mines by itself. {pool} is filled in.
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
name: btc-hashprice
sources: [{value: "55"}]
currency: USD
unit: USD/PH/day
gate: {stale: 48h}
---
kind: Coin
name: BTC
algorithm: sha256d
hashprice: {feed: btc-hashprice}
risk: {haircut: 2%}
---
kind: Wallet
name: treasury
coin: BTC
address: treasury
---
kind: Pool
name: ours
coin: BTC
endpoints: ["stratum+tcp://{pool}"]
scheme: FPPS
fee: 1%
wallet: treasury
---
kind: Miner
name: asic-remote
program: sluice
algorithms: [sha256d]
devices: [netminer]
args: [agent, steer, --pool, "{pool.endpoint}", --worker, "{wallet.address}.{node}-{device.slot}", --power, "{power.cap}", --api, "127.0.0.1:{api.port}", --every, 1s]
api: {kind: xmrig}
---
kind: DeviceProfile
model: Antminer S19 Pro
modes: [{algorithm: sha256d, hashrate: 110TH/s, power: 3250W}]
idle: 60W
switch: {warmup: 1s}
