kind: Tariff
name: holes
currency: USD
bands:
  - {price: 0.05 USD/kWh, hours: "07:00-23:00"}
  - {price: 0.03 EUR/kWh, days: mon-fry, hours: "7-23"}
---
kind: Tariff
name: mixed
currency: USD
bands:
  - {price: 0.05 EUR/kWh, hours: "07:00-23:00"}
adders: [{name: levy, price: 5}]
