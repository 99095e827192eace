package feed

import "net/http"

// Transport is a copy of the one by which feeds are asked, with its limits on addresses, for
// other sources that the policy names.
func Transport() *http.Transport { return outside.Transport.(*http.Transport).Clone() }
