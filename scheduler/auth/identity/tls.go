package identity

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// ListenTLS is for the port that agents, people and browsers reach. A client
// certificate is not asked of people; one that is given must be good.
func ListenTLS(c *Credential) *tls.Config {
	conf := c.present()
	conf.ClientAuth = tls.RequestClientCert // VerifyConnection checks it, by the authorities of that moment
	conf.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 {
			return nil
		}
		_, err := c.trust.Verify(s.PeerCertificates[0], time.Now(), Agent, Server)
		return err
	}
	return conf
}

// PageTLS is for browsers and scripts, which show no certificate: asked for one, a browser
// would ask its user.
func PageTLS(c *Credential) *tls.Config {
	conf := c.present()
	conf.NextProtos = []string{"h2", "http/1.1"}
	return conf
}

// RaftTLS is for both ends of the connections between servers: nobody but a
// server of the same cluster gets past the handshake.
func RaftTLS(c *Credential) *tls.Config {
	conf := c.present()
	conf.ClientAuth = tls.RequireAnyClientCert // which expectServer checks
	c.trust.expectServer(conf)
	return conf
}

// AgentTLS is for an agent or a server that calls a server.
func AgentTLS(c *Credential) *tls.Config {
	conf := c.present()
	c.trust.expectServer(conf)
	return conf
}

// ClientTLS is for people's programs, which know the authority and show a token.
func ClientTLS(t Trust) *tls.Config {
	conf := &tls.Config{MinVersion: tls.VersionTLS13}
	t.expectServer(conf)
	return conf
}

// TimelessTLS is for asking a server for the time. It accepts a server's certificate of any date,
// so nothing else may be sent or believed.
func TimelessTLS(t Trust) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // VerifyConnection does it, by authority and role
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 {
				return errors.New("the other side showed no certificate")
			}
			_, err := t.Verify(s.PeerCertificates[0], s.PeerCertificates[0].NotAfter, Server)
			return err
		},
	}
}

// EnrollTLS is for a machine that has nothing but a join token: the server must
// show the authority whose digest the token carries, and a certificate from it.
func EnrollTLS(pin [sha256.Size]byte) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // VerifyConnection does it, by digest and role
		VerifyConnection: func(s tls.ConnectionState) error {
			for _, cert := range s.PeerCertificates {
				if sha256.Sum256(cert.Raw) != pin {
					continue
				}
				t, err := ParseTrust(cert.Raw)
				if err != nil {
					return err
				}
				_, err = t.Verify(s.PeerCertificates[0], time.Now(), Server)
				return err
			}
			return workload.Errorf(workload.Denied, "the server does not belong to the cluster that the join token is for").
				Hint("check the server's address, or ask for a new token")
		},
	}
}

// present is the part in which we show our own certificate, the newest one.
func (c *Credential) present() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return c.now.Load(), nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return c.now.Load(), nil
		},
	}
}

// expectServer verifies that the other side is a server of this cluster. Host
// names are not compared: an address can change, and a server's role in the
// certificate says more than its name in DNS.
func (t Trust) expectServer(conf *tls.Config) {
	conf.InsecureSkipVerify = true // VerifyConnection does it, by authority and role
	conf.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 {
			return errors.New("the other side showed no certificate")
		}
		_, err := t.Verify(s.PeerCertificates[0], noEarlier(time.Now(), s.PeerCertificates[0]), Server)
		return err
	}
}

// noEarlier is the time by which a server's certificate is judged. One that is not valid yet
// proves only that a clock is wrong, or was. Refused, a node whose clock is behind would look as if
// it were powered off; let in, it tells the leader its clock.
func noEarlier(now time.Time, cert *x509.Certificate) time.Time {
	if now.Before(cert.NotBefore) {
		return cert.NotBefore
	}
	return now
}
