# releases: 73dc0459
# An edit of a Pool acts at once: the miners restart with the new account.
echo "{kind: Wallet, name: second, coin: RVN, address: second$$}" | sluice policy apply --yes -f -
sluice policy get Pool/practice | sed 's/wallet: practice/wallet: second/' | sluice policy apply --yes -f -
tries=0
until pgrep -f "second$$" >/dev/null; do
  test $((tries += 1)) -lt 300
  sleep 0.2
done
sluice policy get Pool/practice | sed 's/wallet: second/wallet: practice/' | sluice policy apply --yes -f -
