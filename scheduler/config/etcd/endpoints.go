package etcd

import (
	"net/url"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Schemes of endpoints, as etcd's client takes them. It lets the first endpoint
// decide for all whether TLS is spoken.
const (
	schemeTLS   = "https" // always TLS
	schemeClear = "http"  // never TLS, whatever certificates were given
	schemeAny   = ""      // host:port or a socket: TLS where certificates were given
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
		return "", workload.Errorf(workload.Invalid, "%q is no endpoint of etcd", endpoint).Hint("write https://HOST:2379")
	}
	return u.Scheme, nil
}

// secure reports whether TLS is spoken with the endpoints. Errors: Invalid where
// they disagree, or where a password would travel in clear.
func (o Options) secure() (bool, error) {
	schemes := map[string]string{} // with an endpoint of each
	for _, e := range o.Endpoints {
		scheme, err := schemeOf(e)
		if err != nil {
			return false, err
		}
		schemes[scheme] = e
	}
	plain, tls := schemes[schemeClear], schemes[schemeTLS]
	if plain != "" && tls != "" {
		return false, workload.Errorf(workload.Invalid, "the endpoints of etcd disagree: %s is with TLS, %s is without", tls, plain).
			Hint("write all with https://")
	}
	given := o.CACert != "" || o.Cert != "" || o.Key != ""
	secure := plain == "" && (tls != "" || given)
	if o.Password != "" && !secure && !o.local() {
		return false, workload.Errorf(workload.Invalid, "a password for etcd needs TLS").Hint("give https:// endpoints")
	}
	return secure, nil
}

// local reports whether nothing leaves this machine's sockets.
func (o Options) local() bool {
	for _, e := range o.Endpoints {
		if !strings.HasPrefix(e, "unix:") {
			return false
		}
	}
	return true
}
