kind: Miner
name: m
algorithms: [kawpow, etchash]
devices: [cuda]
args: [mine]
devFees:
  - {algorithm: ethash, fee: 0%}
  - {algorithm: kawpow, fee: 1%}
  - {algorithm: kawpow, fee: 0%}
