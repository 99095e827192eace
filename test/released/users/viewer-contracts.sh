# releases: 73dc0459
# A board reads the sites' contracts.
sluice tariff list -o csv | grep -q '^site,tariff,from,until,'
