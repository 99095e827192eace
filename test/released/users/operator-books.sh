# releases: a1e2795
# An operator with a binding may close months and import payments. The empty requests change nothing.
for call in books/months payments; do
  status=$(curl -sS -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $SLUICE_TOKEN" -d '{}' "$SLUICE_URL/api/v1/$call")
  test "$status" = 400
done
