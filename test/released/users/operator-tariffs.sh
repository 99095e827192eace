# releases: 632227f8
# The word tariff lists and deletes Tariff documents.
echo '{kind: Tariff, name: offer, currency: USD, charges: [{price: 0.07 USD/kWh}]}' | sluice policy apply --yes -f -
for format in json csv yaml name; do
  for words in 'tariff list' 'get tariff' tariffs tariff; do
    test "$(sluice $words -o $format)" = "$(sluice policy get Tariff -o $format)"
  done
done
sluice tariff rm offer --yes
if sluice tariff show offer; then exit 1; fi
