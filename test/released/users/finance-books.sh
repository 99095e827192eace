# releases: a1e2795 ae490730
# Finance exports the books, and asks for a tenant that has no bookings.
sluice report pnl -o csv | grep -q ,
sluice report months -o json
curl -fsS -H "Authorization: Bearer $SLUICE_TOKEN" "$SLUICE_URL/api/v1/books?where=tenant=gone"
