# Wallets for practice: their addresses are made of a hash, so nobody has their keys.
# Replace them before anything is mined for more than practice.
kind: Wallet
name: treasury-btc
coin: BTC
address: bc1q7472ej2nhsxk8ahynt2ugu6rz2cd447v7mj9le
---
kind: Wallet
name: treasury-kas
coin: KAS
address: "kaspa:qrv7p0t9pfrvsy44tq9hp6lss2vrtczmav3vefa3y6r8lp6dqq4lsw0afea28"
---
kind: Wallet
name: treasury-rvn
coin: RVN
address: RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU
