// Package configtest holds policy that the tests of several packages and the
// simulator run under.
package configtest

// Market is a tariff, three coins and what mines them, by constant prices: a GPU
// g1 grosses 0.025 USD/h on KAS at 200 W and 0.020 on RVN at 250 W, a g2 twice as
// much on KAS, an ASIC a1 0.2 on BTC at 3 kW. Cluster, Site and Tenant documents
// are the reader's own.
const Market = `kind: Tariff
name: flat
currency: USD
bands: [{price: 0.05 USD/kWh}]
---
kind: Feed
name: kas
sources: [{value: 0.6}]
currency: USD
unit: USD/GH/day
gate: {stale: 48h}
---
kind: Feed
name: rvn
sources: [{value: 0.012}]
currency: USD
unit: USD/MH/day
gate: {stale: 48h}
---
kind: Feed
name: btc
sources: [{value: 0.048}]
currency: USD
unit: USD/TH/day
gate: {stale: 48h}
---
kind: Coin
name: KAS
algorithm: kheavyhash
hashprice: {feed: kas}
---
kind: Coin
name: RVN
algorithm: kawpow
hashprice: {feed: rvn}
---
kind: Coin
name: BTC
algorithm: sha256d
hashprice: {feed: btc}
---
kind: Wallet
name: w-kas
coin: KAS
address: practice
---
kind: Wallet
name: w-rvn
coin: RVN
address: practice
---
kind: Wallet
name: w-btc
coin: BTC
address: practice
---
kind: Pool
name: kas
coin: KAS
endpoints: ["stratum+tcp://127.0.0.1:3333"]
scheme: FPPS
wallet: w-kas
---
kind: Pool
name: rvn
coin: RVN
endpoints: ["stratum+tcp://127.0.0.1:3333"]
scheme: FPPS
wallet: w-rvn
---
kind: Pool
name: btc
coin: BTC
endpoints: ["stratum+tcp://127.0.0.1:3333"]
scheme: FPPS
wallet: w-btc
---
kind: Miner
name: practice
algorithms: [sha256d, kheavyhash, kawpow]
devices: [sim]
args: [mine]
---
kind: DeviceProfile
model: g1
modes:
  - {algorithm: kheavyhash, hashrate: 1GH/s, power: 200W}
  - {algorithm: kawpow, hashrate: 40MH/s, power: 250W}
training: {speed: 1.0, power: 300W}
idle: 20W
---
kind: DeviceProfile
model: g2
modes:
  - {algorithm: kheavyhash, hashrate: 2GH/s, power: 350W}
training: {speed: 2.0, power: 500W}
idle: 30W
---
kind: DeviceProfile
model: a1
modes:
  - {algorithm: sha256d, hashrate: 100TH/s, power: 3kW}
idle: 20W
`
