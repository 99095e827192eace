# The set-up's answers. The cluster holds the policy: see sluice policy get, and sluice policy set.
kind: Rig
name: main
zone: UTC
powerPrice: 0.06 USD/kWh
prices: whattomine
gpus:
  - {model: RTX 4090, idle: 20W, limit: 450W}
miners:
  - {name: trex, program: /opt/miners/t-rex}
  - {name: asic-remote}
pools:
  - {coin: BTC, url: "stratum+tcp://btc.pool.example:3333", wallet: YOUR-BTC-ADDRESS, fee: 1%}
  - {coin: RVN, url: "stratum+tcp://rvn.pool.example:6060", wallet: YOUR-RVN-ADDRESS, fee: 1%}
  - {coin: ETC, url: "stratum+tcp://etc.pool.example:1010", wallet: YOUR-ETC-ADDRESS, fee: 1%}
---
kind: Cluster
name: default
currency: USD
---
kind: Tenant
name: default
billing: internal
