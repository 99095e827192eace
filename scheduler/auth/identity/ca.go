package identity

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// caLife is long, as every machine of the cluster pins the authority.
	caLife = 20 * 365 * 24 * time.Hour
	// Life is how long a machine's certificate is valid. It is renewed after
	// two thirds of it, see RenewAfter.
	Life = 7 * 24 * time.Hour
	// skew lets a machine whose clock is a little behind use a new certificate.
	skew = 5 * time.Minute

	caFile    = "ca.pem"
	caKeyFile = "ca.key"
)

// Trust is what a machine needs to know the others by: the certificate of the cluster's
// authority and, while it is being replaced, those of both. Copies share them, so that
// connections made later go by what is known then.
type Trust struct {
	Cluster string
	known   *atomic.Pointer[[]*x509.Certificate] // the first issues
}

// CA is the authority that issues certificates.
func (t Trust) CA() *x509.Certificate { return (*t.known.Load())[0] }

// Authorities are all that are trusted, the one that issues first.
func (t Trust) Authorities() []*x509.Certificate { return *t.known.Load() }

// Trusting replaces them.
func (t Trust) Trusting(issues *x509.Certificate, others ...*x509.Certificate) {
	all := append([]*x509.Certificate{issues}, others...)
	t.known.Store(&all)
}

// Wanted is the Digest of a machine that has followed the authorities to where they are.
func (t Trust) Wanted() []byte { return t.digest(t.CA().SubjectKeyId) }

// Digest tells which authorities the holder trusts, and from which the own certificate is.
func (c *Credential) Digest() []byte { return c.trust.digest(c.Leaf().AuthorityKeyId) }

func (t Trust) digest(keyID []byte) []byte {
	sums := make([]string, 0, 3)
	for _, ca := range t.Authorities() {
		sum := sha256.Sum256(ca.Raw)
		sums = append(sums, string(sum[:]))
	}
	slices.Sort(sums)
	sum := sha256.Sum256([]byte(strings.Join(sums, "") + string(keyID)))
	return sum[:8]
}

func newTrust(cluster string, issues *x509.Certificate) Trust {
	t := Trust{Cluster: cluster, known: &atomic.Pointer[[]*x509.Certificate]{}}
	t.Trusting(issues)
	return t
}

// ParseTrust reads an authority's certificate, DER.
func ParseTrust(der []byte) (Trust, error) {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return Trust{}, workload.Errorf(workload.Invalid, "reading the CA certificate: %w", err)
	}
	id, err := ParseIdentity(cert)
	if err != nil || id.Role != authority || !cert.IsCA {
		return Trust{}, workload.Errorf(workload.Invalid, "the certificate is not a Sluice cluster's CA certificate")
	}
	return newTrust(id.Cluster, cert), nil
}

// With adds authorities of the same cluster, DER.
func (t Trust) With(ders ...[]byte) error {
	all := slices.Clone(t.Authorities())
	for _, der := range ders {
		other, err := ParseTrust(der)
		if err != nil {
			return err
		}
		if other.Cluster != t.Cluster {
			return workload.Errorf(workload.Denied, "the certificate authority belongs to cluster %s, not to %s", other.Cluster, t.Cluster)
		}
		if !slices.ContainsFunc(all, other.CA().Equal) {
			all = append(all, other.CA())
		}
	}
	t.known.Store(&all)
	return nil
}

// Also is the trust with authorities that count no more, for what they signed when they did.
func (t Trust) Also(past ...[]byte) Trust {
	also := newTrust(t.Cluster, t.CA())
	also.Trusting(t.CA(), t.Authorities()[1:]...)
	_ = also.With(past...) // what cannot be read proves nothing
	return also
}

// LoadTrust reads the authority's certificate from a PEM file, as operators and
// agents have it.
func LoadTrust(file string) (Trust, error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return Trust{}, workload.Errorf(workload.NotFound, "no CA certificate at %s", file).
			Hint("copy ca.pem from a server's identity directory")
	}
	if err != nil {
		return Trust{}, err
	}
	block, rest := pem.Decode(data)
	if block == nil || block.Type != "CERTIFICATE" {
		return Trust{}, workload.Errorf(workload.Invalid, "%s holds no certificate", file)
	}
	t, err := ParseTrust(block.Bytes)
	if err != nil {
		return Trust{}, err
	}
	return t, t.With(certificates(rest)...)
}

// certificates are those in a PEM text.
func certificates(text []byte) (ders [][]byte) {
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return ders
		}
		if block.Type == "CERTIFICATE" {
			ders = append(ders, block.Bytes)
		}
	}
}

// PEM has the certificates of all authorities that are trusted, as a file.
func (t Trust) PEM() (text []byte) {
	for _, ca := range t.Authorities() {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw})...)
	}
	return text
}

// Pin is the digest of the authority's certificate that join tokens carry.
func (t Trust) Pin() [sha256.Size]byte { return sha256.Sum256(t.CA().Raw) }

// Verify checks that a certificate was issued by the authority, is valid at now
// and names one of the roles in this cluster. The error is of kind Denied.
func (t Trust) Verify(cert *x509.Certificate, now time.Time, roles ...Role) (Identity, error) {
	id, err := ParseIdentity(cert)
	if err != nil {
		return Identity{}, err
	}
	roots := x509.NewCertPool()
	for _, ca := range t.Authorities() {
		roots.AddCert(ca)
	}
	if _, err := cert.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
			return Identity{}, workload.Errorf(workload.Denied, "the certificate of %s was issued by another cluster, or by a certificate authority unknown to this machine: %w", id, err)
		}
		return Identity{}, workload.Errorf(workload.Denied, "cannot verify the certificate of %s: %w", id, err)
	}
	if id.Cluster != t.Cluster {
		return Identity{}, workload.Errorf(workload.Denied, "%s belongs to a different cluster than %s", id, t.Cluster)
	}
	if !slices.Contains(roles, id.Role) {
		return Identity{}, workload.Errorf(workload.Denied, "%s does not have the role %v", id, roles)
	}
	return id, nil
}

// CA issues certificates, where this machine holds its key: see Holds.
type CA struct {
	Trust
	dir string
	now atomic.Pointer[issuer]
}

type issuer struct {
	cert *x509.Certificate
	key  crypto.Signer // nil where the key is elsewhere
	// first is the key that the cluster began with: what was derived from it has to
	// outlive the authority.
	first   crypto.Signer
	derived map[string][]byte // by purpose, where first is elsewhere
}

func issuing(t Trust, dir string, key, first crypto.Signer) *CA {
	ca := &CA{Trust: t, dir: dir}
	ca.now.Store(&issuer{cert: t.CA(), key: key, first: first})
	return ca
}

// CreateCA makes a cluster's authority in dir: ca.pem and, readable by its owner
// alone, ca.key. The error is of kind Conflict where there is one already.
func CreateCA(dir, cluster string, now time.Time) (*CA, error) {
	trust, key, err := newAuthority(cluster, now)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	// The key goes first: a certificate without a key would be an authority
	// that can never issue anything.
	if err := writeKey(filepath.Join(dir, caKeyFile), key, os.O_EXCL); err != nil {
		if errors.Is(err, os.ErrExist) {
			return nil, workload.Errorf(workload.Conflict, "%s already holds a certificate authority", dir)
		}
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, caFile), trust.PEM(), 0o600); err != nil {
		return nil, err
	}
	return issuing(trust, dir, key, key), nil
}

// newAuthority makes a key and the certificate that it signs for itself.
func newAuthority(cluster string, now time.Time) (Trust, *ecdsa.PrivateKey, error) {
	id := Identity{Cluster: cluster, Role: authority}
	if !id.valid() {
		return Trust{}, nil, workload.Errorf(workload.Invalid, "cluster name %q must be 1 to 63 lower-case letters, digits or hyphens", cluster)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Trust{}, nil, err
	}
	template := &x509.Certificate{
		SerialNumber:          serial(),
		Subject:               pkix.Name{CommonName: "Sluice " + cluster},
		NotBefore:             time.Unix(0, 0), // Nothing could replace an authority that a wrong clock has dated ahead.
		NotAfter:              now.Add(caLife),
		KeyUsage:              x509.KeyUsageCertSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
		URIs:                  []*url.URL{id.URI()},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return Trust{}, nil, err
	}
	trust, err := ParseTrust(der)
	return trust, key, err
}

// firstKey is the type of the block in which a replaced authority keeps its first key.
const firstKey = "FIRST PRIVATE KEY"

// KeyPEM is the authority's key, for another server of the cluster.
func (ca *CA) KeyPEM() ([]byte, error) {
	now := ca.now.Load()
	if now.key == nil {
		return nil, errKeyNotHeld()
	}
	text, err := encodeKey(now.key)
	if err != nil || now.key == now.first {
		return text, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(now.first)
	return append(text, pem.EncodeToMemory(&pem.Block{Type: firstKey, Bytes: der})...), err
}

// KeepCA writes an authority, as a server of its cluster gave it, to dir and opens it. What
// was given is what KeyPEM or DerivedPEM returned.
func KeepCA(dir string, t Trust, key []byte) (*CA, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	file := caKeyFile
	if block, _ := pem.Decode(key); block != nil && block.Type == derivedKey {
		file = derivedFile
	}
	if err := replaceSecret(filepath.Join(dir, file), key); err != nil {
		return nil, err
	}
	if err := replaceSecret(filepath.Join(dir, caFile), t.PEM()); err != nil {
		return nil, err
	}
	return LoadCA(dir)
}

// LoadCA opens what CreateCA made. The error is of kind NotFound where there is
// none, and Denied where others can read the key.
func LoadCA(dir string) (*CA, error) {
	trust, err := LoadTrust(filepath.Join(dir, caFile))
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, caKeyFile)
	key, err := readKey(file)
	if workload.KindOf(err) == workload.NotFound {
		return loadDerived(dir, trust, err)
	}
	if err != nil {
		return nil, err
	}
	// A server that ended while it changed from one to the other has both certificates.
	all := trust.Authorities()
	at := slices.IndexFunc(all, func(c *x509.Certificate) bool {
		pub, ok := c.PublicKey.(*ecdsa.PublicKey)
		return ok && pub.Equal(key.Public())
	})
	if at < 0 {
		return nil, workload.Errorf(workload.Invalid, "ca.key in %s does not belong to ca.pem", dir)
	}
	trust.Trusting(all[at], slices.Delete(slices.Clone(all), at, at+1)...)
	first, err := readFirst(file, key)
	if err != nil {
		return nil, err
	}
	return issuing(trust, dir, key, first), nil
}

// readFirst reads the key that a cluster began with: it stands behind that of today.
func readFirst(file string, now crypto.Signer) (crypto.Signer, error) {
	data, err := readSecret(file)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == firstKey {
			return parseKey(file, block.Bytes)
		}
	}
	return now, nil
}

// Next makes the authority that shall follow this one: its certificate, and its key as
// PEM.
func (ca *CA) Next(now time.Time) (cert *x509.Certificate, key []byte, err error) {
	if !ca.HoldsKey() {
		return nil, nil, errKeyNotHeld()
	}
	t, signer, err := newAuthority(ca.Cluster, now)
	if err != nil {
		return nil, nil, err
	}
	key, err = encodeKey(signer)
	return t.CA(), key, err
}

// Follow has the authority issue with another key from now on, unless key is nil, and trust
// others beside. A server that ends meanwhile finds what belongs together.
func (ca *CA) Follow(cert *x509.Certificate, key []byte, others ...*x509.Certificate) error {
	before := ca.Authorities()
	if key != nil {
		block, _ := pem.Decode(key)
		if block == nil {
			return workload.Errorf(workload.Invalid, "the next certificate authority's key cannot be read")
		}
		signer, err := parseKey("the log", block.Bytes)
		if err != nil {
			return err
		}
		if pub, ok := cert.PublicKey.(*ecdsa.PublicKey); !ok || !pub.Equal(signer.Public()) {
			return workload.Errorf(workload.Invalid, "the next certificate authority's key does not belong to its certificate")
		}
		ca.Trusting(cert, before...) // both stand in the file while the key changes
		if err := replaceSecret(filepath.Join(ca.dir, caFile), ca.PEM()); err != nil {
			return err
		}
		ca.now.Store(&issuer{cert: cert, key: signer, first: ca.now.Load().first})
		text, err := ca.KeyPEM()
		if err == nil {
			err = replaceSecret(filepath.Join(ca.dir, caKeyFile), text)
		}
		if err != nil {
			return err
		}
	}
	ca.Trusting(cert, others...)
	return replaceSecret(filepath.Join(ca.dir, caFile), ca.PEM())
}

// Derive is a key for another purpose, which every server that holds the authority's key
// derives alike. It tells nothing of that key.
func (ca *CA) Derive(purpose string) ([]byte, error) {
	now := ca.now.Load()
	if now.first == nil {
		if key := now.derived[purpose]; key != nil {
			return key, nil
		}
		return nil, errKeyNotHeld()
	}
	key, ok := now.first.(*ecdsa.PrivateKey)
	if !ok {
		return nil, workload.Errorf(workload.Internal, "the certificate authority's key is not an ECDSA key")
	}
	secret, err := key.Bytes()
	if err != nil {
		return nil, err
	}
	return hkdf.Key(sha256.New, secret, nil, "sluice "+purpose, 32)
}

// Issue signs a certificate for the key in a request (DER). Of the request only
// the key counts: who the holder is, the caller has established. A server's
// certificate also names localhost and hosts (names or addresses), for browsers.
func (ca *CA) Issue(csr []byte, role Role, name string, hosts []string, now time.Time) ([]byte, error) {
	life := Life
	if role == PlanSigner {
		life = planLife
	}
	return ca.issue(csr, role, name, hosts, now, now.Add(life))
}

// extensionLife is how long an extended certificate is valid. It covers an election on slow machines.
const extensionLife = time.Hour

// Extend signs a short certificate for a server whose certificate has expired. It keeps that one's time of issue, so
// every revocation of the old certificate covers it too, and it is due for renewal at once.
func (ca *CA) Extend(csr []byte, name string, hosts []string, issued, now time.Time) ([]byte, error) {
	if overdue := now.Add(-Life); issued.After(overdue) {
		issued = overdue
	}
	return ca.issue(csr, Server, name, hosts, issued, now.Add(extensionLife))
}

func (ca *CA) issue(csr []byte, role Role, name string, hosts []string, issued, until time.Time) ([]byte, error) {
	by := ca.now.Load()
	if by.key == nil {
		return nil, errKeyNotHeld()
	}
	req, err := readRequest(csr)
	if err != nil {
		return nil, err
	}
	id := Identity{Cluster: ca.Cluster, Role: role, Name: name}
	if role == authority || !id.valid() {
		return nil, workload.Errorf(workload.Invalid, "cannot issue a certificate for role %q and name %q", role, name)
	}
	cert := &x509.Certificate{
		SerialNumber: serial(),
		Subject:      pkix.Name{CommonName: name},
		NotBefore:    issued.Add(-skew),
		NotAfter:     until,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		URIs:         []*url.URL{id.URI()},
	}
	switch role {
	case Agent:
		cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	case Server:
		cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}
		for _, h := range append([]string{"localhost", "127.0.0.1", "::1"}, hosts...) {
			if ip := net.ParseIP(h); ip != nil {
				cert.IPAddresses = append(cert.IPAddresses, ip)
			} else if h != "" {
				cert.DNSNames = append(cert.DNSNames, h)
			}
		}
	case PlanSigner:
		cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}
	}
	return x509.CreateCertificate(rand.Reader, cert, by.cert, req.PublicKey, by.key)
}

// RenewAfter is when a certificate should be replaced: at two thirds of its
// life, so that an outage of two days harms nobody.
func RenewAfter(cert *x509.Certificate) time.Time {
	return cert.NotBefore.Add(cert.NotAfter.Sub(cert.NotBefore) / 3 * 2)
}

func serial() *big.Int {
	b := make([]byte, 16)
	rand.Read(b) // never fails
	b[0] &= 0x7f // positive
	return new(big.Int).SetBytes(b)
}

func writeKey(file string, key crypto.Signer, flag int) error {
	data, err := encodeKey(key)
	if err != nil {
		return err
	}
	return writeSecret(file, data, flag)
}

// encodeKey gives the PEM that readKey reads.
func encodeKey(key crypto.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func writeSecret(file string, data []byte, flag int) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|flag, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Sync(), f.Close())
}

// readSecret refuses a file that others can read: its secret is one no more.
func readSecret(file string) ([]byte, error) {
	info, err := os.Stat(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, workload.Errorf(workload.NotFound, "%s does not exist", file)
	}
	if err != nil {
		return nil, err
	}
	if info.Mode().Perm()&0o077 != 0 {
		return nil, workload.Errorf(workload.Denied, "%s can be read by others (mode %04o)", file, info.Mode().Perm()).
			Hint("chmod 600 %s, and replace the key if the machine is shared", file)
	}
	return os.ReadFile(file)
}

func readKey(file string) (crypto.Signer, error) {
	data, err := readSecret(file)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(data)
	if block == nil || block.Type != "PRIVATE KEY" {
		return nil, workload.Errorf(workload.Invalid, "%s holds no private key", file)
	}
	return parseKey(file, block.Bytes)
}

func parseKey(file string, der []byte) (crypto.Signer, error) {
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "reading the key in %s: %w", file, err)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, workload.Errorf(workload.Invalid, "the key in %s cannot sign: %T", file, key)
	}
	return signer, nil
}
