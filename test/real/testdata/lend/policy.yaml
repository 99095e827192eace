# These documents let the scripted GPUs mine, so that a guest has something to displace.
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
---
kind: Wallet
name: practice
coin: RVN
address: practice
---
kind: Pool
name: practice
coin: RVN
endpoints: ["stratum+tcp://127.0.0.1:3333"]
scheme: FPPS
fee: 1%
wallet: practice
---
kind: Miner
name: practice
program: sluice
algorithms: [kawpow]
devices: [cuda]
args: [practice, miner, --pool, "{pool.host}:{pool.port}", --worker, "{wallet.address}.{node}-{device.slot}", --api, "127.0.0.1:{api.port}"]
api: {kind: practice}
---
kind: DeviceProfile
model: RTX 3080
modes: [{algorithm: kawpow, hashrate: 46.4MH/s, power: 279W}]
training: {speed: 1.0, power: 300W}
idle: 22W
switch: {warmup: 1s}
