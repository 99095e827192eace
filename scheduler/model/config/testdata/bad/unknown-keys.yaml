kind: Site
name: hall-1
zone: Europe/Berlin
power:
  cap: 8.5MW
  hals:
    - {name: air, cap: 3MW}
tarif: x
