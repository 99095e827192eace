package identity

import (
	"crypto/tls"
	"crypto/x509"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAMembersCertificateServesEtcd(t *testing.T) {
	etcd, err := newCA(t, "c").Etcd()
	expect.NoError(t, err)
	client, err := etcd.Client()
	expect.NoError(t, err)
	expect.Equal(t, "a client's uses", client.Certificates[0].Leaf.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth})
	hosts := []string{"localhost", "127.0.0.1"}
	cert, key, err := etcd.Issue("s1", hosts...)
	expect.NoError(t, err)
	member, err := tls.X509KeyPair(cert, key)
	expect.NoError(t, err)
	for _, host := range hosts {
		_, err := member.Leaf.Verify(x509.VerifyOptions{Roots: client.RootCAs, DNSName: host})
		expect.Equal(t, host, err, nil)
	}
}
