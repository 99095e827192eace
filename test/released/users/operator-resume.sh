# releases: b4e9d63 a1e2795 ae490730
# The end of one curtailment leaves another in force.
sluice site curtail hall --to 18kW --for 1h --reason heat --yes
sluice policy apply --yes -f - <<'ORDER'
kind: Override
name: curtail-by-contract
scope: {site: hall}
power: {to: 19kW}
reason: contract
ORDER
sluice site resume hall --yes
sluice policy delete Override/curtail-by-contract --yes
