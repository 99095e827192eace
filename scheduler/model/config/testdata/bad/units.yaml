kind: DeviceProfile
model: RTX 3080
modes:
  - {algorithm: kawpow, hashrate: 46.4, power: 279}
  - {algorithm: kawpow, hashrate: NaN, power: -5W}
  - {algorithm: kawpow, hashrate: 46.4MH/s, power: .inf}
idle: 22mW
switch: {warmup: 40}
