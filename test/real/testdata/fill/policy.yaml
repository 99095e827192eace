# The chart's policy. A miner lowers its GPU's power limit, which must not outlast it.
{kind: Site, name: main, zone: UTC, power: {cap: 20kW}, tariff: flat}
---
{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.020 USD/kWh}]}
---
{kind: Feed, name: rvn, sources: [{value: "0.045"}], currency: USD, unit: USD/MH/day, gate: {stale: 48h}}
---
{kind: Coin, name: RVN, algorithm: kawpow, hashprice: {feed: rvn}}
---
{kind: Wallet, name: practice, coin: RVN, address: practice}
---
{kind: Pool, name: practice, coin: RVN, endpoints: ["stratum+tcp://192.0.2.1:3333"], scheme: FPPS, fee: 1%, wallet: practice}
---
kind: Miner
name: practice
program: /opt/miners/gpu
algorithms: [kawpow]
devices: [cuda]
args: [mine, "{api.port}", "{pool.host}", "{pool.port}", "{wallet.address}"]
api: {path: /, hashrate: rate H/s, accepted: accepted}
---
kind: DeviceProfile
model: RTX 3080
modes: [{algorithm: kawpow, hashrate: 46.4MH/s, power: 250W, powerCap: 250W}]
training: {speed: 1.0, power: 300W}
idle: 22W
switch: {warmup: 1s}
