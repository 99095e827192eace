# A hall with one chain of hashing chips on a serial line. {pool} is filled in.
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
sources: [{value: "0.50"}]
currency: USD
unit: USD/MH/day
gate: {stale: 48h}
---
kind: Coin
name: BTC
algorithm: sha256d
hashprice: {feed: btc-hashprice}
risk: {haircut: 2%}
---
kind: Wallet
name: practice
coin: BTC
address: practice
---
kind: Pool
name: practice
coin: BTC
endpoints: ["stratum+tcp://{pool}"]
scheme: FPPS
fee: 1%
wallet: practice
---
kind: Miner
name: serial
program: sluice
algorithms: [sha256d]
devices: [serial]
args: [miner, serial, --pool, "{pool.endpoints}", --worker, "{wallet.address}.{node}-{device.slot}", --api, "127.0.0.1:{api.port}", --ramp, 5ms]
api: {kind: xmrig}
---
kind: DeviceProfile
model: BM1370 x2
modes: [{algorithm: sha256d, hashrate: 2.04MH/s, power: 40W}]
idle: 2W
switch: {warmup: 1s}
