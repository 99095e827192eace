# releases: b4e9d63 a1e2795 ae490730
# A node is parked before it joins.
sluice gpu park n9 --reason "burn-in first" --yes
sluice gpu resume n9 --yes
