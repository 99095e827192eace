# releases: a1e2795 ae490730
# A hall is curtailed before its first node joins.
sluice site curtail hall --hall annex --to 0W --reason "no cooling yet" --yes
sluice site resume hall --hall annex --yes
