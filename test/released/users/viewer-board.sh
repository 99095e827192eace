# releases: b4e9d63 a1e2795
# A board adds a parameter of its own, asks for a phase that jobs lack, and generates its client.
get() { curl -fsS -H "Authorization: Bearer $SLUICE_TOKEN" "$SLUICE_URL$1"; }
get '/api/v1/status?board=wall' >/dev/null
get '/api/v1/jobs?phases=running' >/dev/null
get /api/openapi.json | grep '"swagger": *"2.0"' >/dev/null
