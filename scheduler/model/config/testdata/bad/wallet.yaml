kind: Coin
name: BTC
algorithm: sha256d
hashprice: {feed: f}
address: {format: [bech32, base58check], prefix: bc}
---
kind: Feed
name: f
sources: [{value: 0.05}]
unit: USD/TH/day
---
kind: Wallet
name: one-letter-off
coin: BTC
address: bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t5
