kind: Site
name: hall-1
zone: Europe/Berlin
power: {cap: 1MW, halls: [{name: air}]}
tariff: hall-1-tabel
---
kind: Tariff
name: hall-1-table
currency: EUR
bands: [{price: 0.05 EUR/kWh}]
---
kind: Pool
name: p
coin: BTC
endpoints: [stratum+tcp://a.example:3333]
scheme: FPPS
wallet: w
---
kind: Target
name: t
scope: {site: hall-1, hall: tank}
measure: devices
of: owned
use: tenant/nobody
min: 5%
---
kind: Tenant
name: r
transferPrice: 1.60 EUR/GPU-h
