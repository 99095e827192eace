package identity

import (
	"crypto/tls"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAServerWithoutACertificateIsRefused(t *testing.T) {
	for _, conf := range []*tls.Config{ClientTLS(Trust{}), TimelessTLS(Trust{})} {
		expectMessage(t, conf.VerifyConnection(tls.ConnectionState{}), "showed no certificate")
	}
}

func TestThePageOffersHTTP2AndAsksForNoCertificate(t *testing.T) {
	conf := PageTLS(&Credential{})
	expect.Equal(t, "protocols", conf.NextProtos, []string{"h2", "http/1.1"})
	expect.Equal(t, "client certificates", conf.ClientAuth, tls.NoClientCert)
}
