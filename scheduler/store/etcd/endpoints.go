package etcd

import (
	"net/url"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// These are the endpoint schemes of etcd's client. The first endpoint decides for all whether TLS is
// used.
const (
	schemeTLS   = "https" // TLS is always used.
	schemeClear = "http"  // TLS is never used, even with certificates.
	schemeAny   = ""      // A host:port or a socket uses TLS if certificates were given.
)

func schemeOf(endpoint string) (string, error) {
	if strings.HasPrefix(endpoint, "unix:") {
		return schemeAny, nil
	}
	if strings.HasPrefix(endpoint, "unixs:") {
		return schemeTLS, nil
	}
	if !strings.Contains(endpoint, "://") {
		return schemeAny, nil
	}
	u, err := url.Parse(endpoint)
	if err != nil || (u.Scheme != schemeTLS && u.Scheme != schemeClear) || u.Host == "" {
		return "", workload.Errorf(workload.Invalid, "invalid etcd endpoint %q", endpoint).Hint("write https://HOST:2379")
	}
	return u.Scheme, nil
}

// secure reports whether the endpoints use TLS. It returns an Invalid error if they disagree, or if a
// password would be sent unencrypted.
func (o Options) secure() (bool, error) {
	schemes := map[string]string{} // It holds one endpoint for each scheme.
	for _, e := range o.Endpoints {
		scheme, err := schemeOf(e)
		if err != nil {
			return false, err
		}
		schemes[scheme] = e
	}
	plain, tls := schemes[schemeClear], schemes[schemeTLS]
	if plain != "" && tls != "" {
		return false, workload.Errorf(workload.Invalid, "etcd endpoints mix schemes: %s uses TLS, %s does not", tls, plain).
			Hint("use https:// for all endpoints")
	}
	given := o.CACert != "" || o.Cert != "" || o.Key != ""
	secure := plain == "" && (tls != "" || given)
	if o.Password != "" && !secure && !o.local() {
		return false, workload.Errorf(workload.Invalid, "a password for etcd needs TLS").Hint("give https:// endpoints")
	}
	return secure, nil
}

// local reports whether all endpoints are Unix sockets.
func (o Options) local() bool {
	for _, e := range o.Endpoints {
		if !strings.HasPrefix(e, "unix:") {
			return false
		}
	}
	return true
}
