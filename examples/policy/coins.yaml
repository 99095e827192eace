# The coins that can be mined. Their income comes from feeds.yaml.
kind: Coin
name: BTC
algorithm: sha256d
hashprice: {feed: btc-hashprice}
risk: {haircut: 4%, convert: daily}
address: {format: bitcoin}
---
kind: Coin
name: KAS
algorithm: kheavyhash
hashprice: {feed: kas-hashprice}
risk: {haircut: 6%, maxShare: 50%, convert: daily}
address: {format: kaspa}
---
kind: Coin
name: RVN
algorithm: kawpow
hashprice: {feed: rvn-hashprice}
risk: {haircut: 8%, maxShare: 60%, convert: daily}
address: {format: ravencoin}
