package feed

import "net/http"

// Transport returns a copy of the feeds' HTTP transport, with its address restrictions, for other
// sources that the policy names.
func Transport() *http.Transport { return feedClient.Transport.(*http.Transport).Clone() }
