# The pools that pay the wallets of wallets.yaml. The endpoints are those of a practice pool on
# the node itself, as `sluice dev` and `sluice practice pool` open one.
kind: Pool
name: practice-btc
coin: BTC
endpoints: [stratum+tcp://127.0.0.1:3333]
scheme: FPPS
fee: 2%
wallet: treasury-btc
---
kind: Pool
name: practice-kas
coin: KAS
endpoints: [stratum+tcp://127.0.0.1:3333]
scheme: PPLNS
window: 2h
fee: 1%
wallet: treasury-kas
---
kind: Pool
name: practice-rvn
coin: RVN
endpoints: [stratum+tcp://127.0.0.1:3333]
scheme: PPLNS
window: 2h
fee: 1%
wallet: treasury-rvn
