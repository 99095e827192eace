# A promise to the grid, a ban, and an offer, for site.yaml. On weekday evenings the site
# can be called down.
kind: Calendar
name: evening-reserve
site: hall-1
reduce: {to: 60kW}
window: {days: mon-fri, hours: "17:00-21:00", notice: 10m, ramp: 2m}
---
# A seasonal ban, here of a territory without a site: it binds nobody until one is there.
kind: Calendar
name: winter-ban
territory: XX-NORTH
forbids: [mine, pool]
from: 2025-01-01
until: 2031-03-15
annual: {start: 11-15, end: 03-15}
exempt: {ownIsolatedGeneration: true}
reference: as supplied by the operator
---
# An offer of the grid: what is not drawn is paid for, below a baseline. Each round takes it up where that brings more.
kind: Calendar
name: evening-offer
site: hall-1
offer: {baseline: 90kW, pay: 180 USD/MWh}
window: {days: mon-fri, hours: "17:00-21:00"}
