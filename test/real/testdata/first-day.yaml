# Mining pays a little.
{kind: Site, name: main, zone: UTC, power: {cap: 120kW}, tariff: flat}
---
{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.02 USD/kWh}]}
---
{kind: Feed, name: rvn, sources: [{value: "0.045"}], currency: USD, unit: USD/MH/day}
---
{kind: Coin, name: RVN, algorithm: kawpow, hashprice: {feed: rvn}}
---
{kind: Wallet, name: practice, coin: RVN, address: practice}
---
{kind: Pool, name: practice, coin: RVN, endpoints: ["stratum+tcp://127.0.0.1:3333"], scheme: FPPS, wallet: practice}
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
