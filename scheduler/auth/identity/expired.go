package identity

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A machine whose certificate expired while it was off proves its identity by signing its request
// with its old key.

// IssuedAt is when a certificate was made, to the second.
func IssuedAt(cert *x509.Certificate) time.Time { return cert.NotBefore.Add(skew) }

// Expired reports whether the certificate has expired.
func (c *Credential) Expired(now time.Time) bool { return now.After(c.Leaf().NotAfter) }

// Valid reports whether the certificate has begun and has not expired.
func (c *Credential) Valid(now time.Time) bool {
	return !now.Before(c.Leaf().NotBefore) && !c.Expired(now)
}

// Due reports whether a certificate should be replaced: it is old, or a clock that was ahead dated it.
func Due(cert *x509.Certificate, now time.Time) bool {
	return now.Before(cert.NotBefore) || now.After(RenewAfter(cert))
}

// SignRequest signs a request with the credential's key.
func (c *Credential) SignRequest(csr []byte) (certificate, proof []byte, err error) {
	key, ok := c.now.Load().PrivateKey.(crypto.Signer)
	if !ok {
		return nil, nil, workload.Errorf(workload.Internal, "the key cannot sign")
	}
	sum := sha256.Sum256(csr)
	proof, err = key.Sign(rand.Reader, sum[:], crypto.SHA256)
	return c.Leaf().Raw, proof, err
}

// VerifyExpired checks that an expired certificate's key signed a request. It returns the certificate's
// identity and issue time. The error is of kind Denied.
func (t Trust) VerifyExpired(certificate, proof, csr []byte) (Identity, time.Time, error) {
	cert, err := x509.ParseCertificate(certificate)
	if err != nil {
		return Identity{}, time.Time{}, workload.Errorf(workload.Denied, "the old certificate cannot be read")
	}
	id, err := ParseIdentity(cert)
	if err != nil {
		return Identity{}, time.Time{}, err
	}
	// These are the checks of Verify, except for the time.
	if _, err := t.issuerOf(cert); id.Cluster != t.Cluster || !id.Role.named() || err != nil {
		return Identity{}, time.Time{}, workload.Errorf(workload.Denied, "%s is not a machine of cluster %s", id, t.Cluster)
	}
	sum := sha256.Sum256(csr)
	if key, ok := cert.PublicKey.(*ecdsa.PublicKey); !ok || !ecdsa.VerifyASN1(key, sum[:], proof) {
		return Identity{}, time.Time{}, workload.Errorf(workload.Denied, "the request is not signed with the key of %s", id)
	}
	return id, IssuedAt(cert), nil
}
