package feed

import "net/http"

// Transport is a copy of the one by which feeds are asked, with its limits on addresses, for
// other sources that the policy names.
func Transport() *http.Transport { return outside.Transport.(*http.Transport).Clone() }

// Part is the part of a JSON document to which a path such as $.data[0].usd leads.
func Part(text, path string) (string, error) { return part(text, path) }
