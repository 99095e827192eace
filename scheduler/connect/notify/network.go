package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"syscall"

	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/workload"
)

// network is the way by which messages leave the server.
type network struct {
	dialer *net.Dialer
	client *http.Client
}

var (
	// anywhere serves the file, which only the server's own administrator can write.
	anywhere = newNetwork(nil)
	// guarded serves the receivers that come through the API.
	guarded = newNetwork(func(_, address string, _ syscall.RawConn) error {
		host, _, _ := net.SplitHostPort(address) // The dialer has resolved and formatted it.
		return checkHost(host)
	})
)

// newNetwork follows no redirection: a message goes where it was addressed.
func newNetwork(control func(network, address string, c syscall.RawConn) error) network {
	dialer := &net.Dialer{Timeout: ConnectTimeout, Control: control}
	return network{dialer, &http.Client{
		Timeout:       SendTimeout,
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (r Route) network() network {
	if r.inFile() {
		return anywhere
	}
	return guarded
}

var errForbidden = errors.New("a server does not call link-local, multicast or unspecified addresses")

// checkHost refuses the addresses that feeds and pool checks refuse. A name passes, and is checked once it is resolved.
func checkHost(host string) error {
	if a, err := netip.ParseAddr(host); err == nil && feed.Forbidden(a.Unmap()) {
		return errForbidden
	}
	return nil
}

func failure(format string, args ...any) *workload.Error {
	return workload.Errorf(workload.Unavailable, format, args...)
}

func timedOut(err error) bool {
	e, ok := errors.AsType[net.Error](err)
	return errors.Is(err, context.DeadlineExceeded) || (ok && e.Timeout())
}

// explainNetwork words a failed connection. It never quotes the error, because Go's errors hold the URL, and the
// first bytes of an answer that they cannot read.
func explainNetwork(err error) *workload.Error {
	const reach = "check the address, and that the server's firewall or proxy lets it through"
	_, unresolved := errors.AsType[*net.DNSError](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	errno, ofSystem := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, errForbidden):
		return failure("%w", errForbidden).Hint("use another address")
	case unresolved:
		return failure("the host's name cannot be resolved").Hint("check its spelling, and the server's DNS")
	case untrusted:
		return failure("the host's certificate has expired, is for another name, or comes from an unknown authority").
			Hint("use the name that the certificate has; for an authority of your own, set SSL_CERT_FILE in every server.env")
	case plain || errors.Is(err, http.ErrSchemeMismatch):
		return failure("the host does not use TLS on this port").Hint("check the port, and whether the address should begin with http://")
	case errors.Is(err, context.Canceled):
		return failure("the attempt was cancelled")
	case timedOut(err):
		return failure("the host does not answer in time").Hint(reach)
	case ofSystem:
		return failure("the connection failed: %s", errno).Hint(reach)
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return failure("the host closed the connection without an answer").Hint(reach)
	}
	return failure("the host's answer is not of the expected protocol").Hint("check the address and the port")
}
