# Real prices for six coins from public sources; Pools and Wallets may name these coins at once.
kind: Prices
source: whattomine
coins: [BTC, LTC, DOGE, RVN, ETC, XNA]   # LTC's income includes DOGE's
details:
  - {coin: XNA, algorithm: kawpow}       # a coin that Sluice does not know
---
# A second source for Bitcoin. Sluice tries the documents in the order of their names.
kind: Prices
source: mempool
coins: [BTC]
