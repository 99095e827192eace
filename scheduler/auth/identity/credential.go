package identity

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// Request is a new key and the certificate request for it. The key never leaves
// the machine that made it.
type Request struct {
	key crypto.Signer
	CSR []byte // DER
}

// NewRequest makes a key.
func NewRequest() (*Request, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return requestFor(key)
}

func requestFor(key crypto.Signer) (*Request, error) {
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, err
	}
	return &Request{key: key, CSR: csr}, nil
}

// requestFile holds the key that a certificate has been asked for.
const requestFile = "request.pem"

// ResumeRequest returns the request that was begun in dir, or begins one there. A join
// token is spent for one key: who asks again, as the answer was lost, has to ask for the
// same. Save ends it.
func ResumeRequest(dir string) (*Request, error) {
	file := filepath.Join(dir, requestFile)
	key, err := readKey(file)
	if err == nil {
		return requestFor(key)
	}
	if workload.KindOf(err) != workload.NotFound {
		return nil, err
	}
	r, err := NewRequest()
	if err != nil {
		return nil, err
	}
	data, err := encodeKey(r.key)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return r, replaceSecret(file, data)
}

func readRequest(csr []byte) (*x509.CertificateRequest, error) {
	req, err := x509.ParseCertificateRequest(csr)
	if err == nil {
		err = req.CheckSignature()
	}
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "certificate request: %w", err)
	}
	return req, nil
}

// KeyOf is a digest of the key for which a request asks.
func KeyOf(csr []byte) (string, error) {
	req, err := readRequest(csr)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(req.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:]), nil
}

// Credential is a machine's key and certificate. Renewed replaces them below
// TLS settings that are in use.
type Credential struct {
	trust Trust
	now   atomic.Pointer[tls.Certificate]
}

// Accept joins a request and the certificate that came back for it, and checks
// that they belong together.
func (r *Request) Accept(trust Trust, der []byte) (*Credential, error) {
	c := &Credential{trust: trust}
	return c, c.renew(r.key, der)
}

// Renew takes a newer certificate for a newer key. TLS settings made from the
// credential use it for new connections.
func (c *Credential) Renew(r *Request, der []byte) error { return c.renew(r.key, der) }

// Follow is Renew where the server says as well which authorities count from now on: the one
// that issues, and others beside it.
func (c *Credential) Follow(r *Request, der, issues []byte, others ...[]byte) error {
	next, err := ParseTrust(issues)
	if err == nil {
		err = next.With(others...)
	}
	if err != nil {
		return err
	}
	if next.Cluster != c.trust.Cluster {
		return workload.Errorf(workload.Denied, "the certificate belongs to cluster %s, not to %s", next.Cluster, c.trust.Cluster)
	}
	c.trust.known.Store(next.known.Load())
	return c.renew(r.key, der)
}

func (c *Credential) renew(key crypto.Signer, der []byte) error {
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return workload.Errorf(workload.Invalid, "reading the certificate: %w", err)
	}
	pub, ok := leaf.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	if !ok || !pub.Equal(key.Public()) {
		return workload.Errorf(workload.Invalid, "the certificate does not match the private key")
	}
	from, err := c.trust.issuerOf(leaf)
	if err != nil {
		return err
	}
	// The authority is sent along, so that a machine that holds only its digest
	// can check it while enrolling.
	c.now.Store(&tls.Certificate{Certificate: [][]byte{der, from.Raw}, PrivateKey: key, Leaf: leaf})
	return nil
}

// issuerOf finds the authority that a certificate is from.
func (t Trust) issuerOf(leaf *x509.Certificate) (*x509.Certificate, error) {
	var err error
	for _, ca := range t.Authorities() {
		if err = leaf.CheckSignatureFrom(ca); err == nil {
			return ca, nil
		}
	}
	return nil, workload.Errorf(workload.Invalid, "the certificate is from another certificate authority: %w", err)
}

// Share has the credential go by what another part of the program trusts. The error is of
// kind Invalid where it is from none of those authorities.
func (c *Credential) Share(t Trust) error {
	_, err := t.issuerOf(c.Leaf())
	if err == nil {
		c.trust = t
	}
	return err
}

// Trust is the authority that the credential is from.
func (c *Credential) Trust() Trust { return c.trust }

// Leaf is the certificate in use.
func (c *Credential) Leaf() *x509.Certificate { return c.now.Load().Leaf }

// Identity is who the credential says its holder is.
func (c *Credential) Identity() (Identity, error) { return ParseIdentity(c.Leaf()) }

const credentialFile = "identity.pem"

// Save writes key, certificate and authority to one file in dir, readable by its
// owner alone, and ca.pem beside it. One file, as a key and a certificate that
// do not match are worse than old ones.
func (c *Credential) Save(dir string) error {
	cert := c.now.Load()
	data, err := encodeKey(cert.PrivateKey)
	if err != nil {
		return err
	}
	all := slices.Clone(cert.Certificate)
	for _, ca := range c.trust.Authorities() {
		if !bytes.Equal(ca.Raw, all[1]) {
			all = append(all, ca.Raw)
		}
	}
	for _, der := range all {
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := replaceSecret(filepath.Join(dir, credentialFile), data); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(dir, requestFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return replaceSecret(filepath.Join(dir, caFile), c.trust.PEM())
}

func replaceSecret(file string, data []byte) error {
	return atomicfile.Fill(file, atomicfile.Options{Mode: 0o600, Temp: file + ".tmp", Sync: true}, func(f *os.File) error {
		_, err := f.Write(data)
		return errors.Join(err, f.Chmod(0o600)) // A file left by a crash may have another mode.
	})
}

// LoadCredential reads what Save wrote. The error is of kind NotFound where
// there is none.
func LoadCredential(dir string) (*Credential, error) {
	file := filepath.Join(dir, credentialFile)
	data, err := readSecret(file)
	if err != nil {
		return nil, err
	}
	key, rest := pem.Decode(data)
	leaf, rest := pem.Decode(rest)
	ca, rest := pem.Decode(rest)
	if key == nil || leaf == nil || ca == nil {
		return nil, workload.Errorf(workload.Invalid, "%s must contain a key, a certificate and a CA certificate", file)
	}
	signer, err := parseKey(file, key.Bytes)
	if err != nil {
		return nil, err
	}
	trust, err := ParseTrust(ca.Bytes)
	if err == nil {
		err = trust.With(certificates(rest)...)
	}
	if err != nil {
		return nil, err
	}
	c := &Credential{trust: trust}
	return c, c.renew(signer, leaf.Bytes)
}

// CredentialFile is where Save puts the key and its certificates.
func CredentialFile(dir string) string { return filepath.Join(dir, credentialFile) }
