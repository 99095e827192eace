package identity

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"time"
)

// EtcdCA certifies an etcd that belongs to the cluster alone. It is not the cluster's
// authority: whoever has a certificate of it may write policy, and nodes must not. Every
// machine that has the authority's key derives the same one, so that nothing has to be
// copied between them.
type EtcdCA struct {
	key  ed25519.PrivateKey
	cert *x509.Certificate
}

// These certificates never need renewal, because a machine that leaves the cluster is also removed
// from etcd.
var etcdFrom, etcdUntil = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2124, 1, 1, 0, 0, 0, 0, time.UTC)

// Etcd derives the etcd authority from the cluster's key.
func (ca *CA) Etcd() (*EtcdCA, error) {
	seed, err := ca.Derive(forEtcd)
	if err != nil {
		return nil, err
	}
	e := &EtcdCA{key: ed25519.NewKeyFromSeed(seed)}
	// Nothing here is random, so every machine produces the same bytes.
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "Sluice etcd " + ca.Cluster}, NotBefore: etcdFrom, NotAfter: etcdUntil,
		KeyUsage: x509.KeyUsageCertSign, BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, e.key.Public(), e.key)
	if err != nil {
		return nil, err
	}
	e.cert, err = x509.ParseCertificate(der)
	return e, err
}

// PEM is its certificate as a file.
func (e *EtcdCA) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: e.cert.Raw})
}

// Client returns the TLS configuration for a client of that etcd.
func (e *EtcdCA) Client() (*tls.Config, error) {
	cert, key, err := e.Issue("sluice")
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	roots := x509.NewCertPool()
	roots.AddCert(e.cert)
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}, err
}

// Issue creates a key and its certificate. It is for a member with the given hosts, or for a client
// if there are none.
func (e *EtcdCA) Issue(name string, hosts ...string) (cert, key []byte, err error) {
	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: pkix.Name{CommonName: name}, NotBefore: etcdFrom, NotAfter: etcdUntil,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if len(hosts) > 0 {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, e.cert, signer.Public(), e.key)
	if err != nil {
		return nil, nil, err
	}
	key, err = encodeKey(signer)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), key, err
}
