kind: DeviceProfile
model: H100
hardware: {price: 30000 EUR, life: 4y}
