package identity

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func pemOf(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func keyPEMOf(t *testing.T, ca *CA) []byte {
	key, err := ca.KeyPEM()
	expect.NoError(t, err)
	return key
}

func TestOnlyAnAuthoritysCertificateIsTrusted(t *testing.T) {
	_, key, err := newAuthority("c", time.Now())
	expect.NoError(t, err)
	for id, isCA := range map[Identity]bool{{"c", authority, ""}: false, {"c", Server, "s1"}: true} {
		cert := &x509.Certificate{BasicConstraintsValid: true, IsCA: isCA, URIs: []*url.URL{id.URI()}}
		der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
		expect.NoError(t, err)
		_, err = ParseTrust(der)
		expect.Equal(t, id.String(), workload.KindOf(err), workload.Invalid)
	}
}

func TestADamagedFileIsRefusedAndNotReplaced(t *testing.T) {
	ca := newCA(t, "c")
	key, junk := keyPEMOf(t, ca), []byte("junk")
	exchange, err := ecdh.X25519().GenerateKey(rand.Reader)
	expect.NoError(t, err)
	cannotSign, err := encodeKey(exchange)
	expect.NoError(t, err)
	for file, texts := range map[string][][]byte{
		caFile:         {junk, pemOf("OTHER", ca.CA().Raw)},
		derivedFile:    {junk},
		requestFile:    {junk, cannotSign, bytes.ReplaceAll(key, []byte("PRIVATE KEY"), []byte("OTHER"))},
		credentialFile: {junk, slices.Concat(key, ca.PEM())},
		planFile:       {key, slices.Concat(key, ca.PEM())},
	} {
		for i, text := range texts {
			ca.dir = t.TempDir()
			expect.NoError(t, os.WriteFile(filepath.Join(ca.dir, caFile), ca.PEM(), 0o600))
			expect.NoError(t, os.WriteFile(filepath.Join(ca.dir, file), text, 0o600))
			switch file {
			case requestFile:
				_, err = ResumeRequest(ca.dir)
			case credentialFile:
				_, err = LoadCredential(ca.dir)
			case planFile:
				_, err = planKey(ca, time.Now())
			default:
				_, err = LoadCA(ca.dir)
			}
			expect.Equal(t, fmt.Sprint(file, " ", i), workload.KindOf(err), workload.Invalid)
		}
	}
}

func TestAFileThatCannotBeChangedIsReported(t *testing.T) {
	ca := newCA(t, "c")
	key, node := keyPEMOf(t, ca), issue(t, ca, Agent, "n1", time.Now())
	in := func(dir string) *CA { return issuing(ca.Trust, dir, ca.now.Load().key, ca.now.Load().first) }
	create := func(dir string) error {
		_, err := CreateCA(dir, "c", time.Now())
		return err
	}
	keep := func(dir string) error {
		_, err := KeepCA(dir, ca.Trust, key)
		return err
	}
	for name, c := range map[string]struct {
		blocked string // A directory has this name.
		write   func(dir string) error
	}{
		"a new authority":     {caFile, create},
		"a given key":         {caKeyFile + ".tmp", keep},
		"a given certificate": {caFile + ".tmp", keep},
		"a credential":        {credentialFile, node.Save},
		"a spent request":     {requestFile, node.Save},
		"a dropped key":       {caKeyFile, func(dir string) error { return in(dir).DropKey() }},
		"a returned key":      {caKeyFile + ".tmp", func(dir string) error { return in(dir).StoreKey(key) }},
	} {
		dir := t.TempDir()
		expect.NoError(t, os.MkdirAll(filepath.Join(dir, c.blocked, "full"), 0o700))
		if err := c.write(dir); err == nil || workload.KindOf(err) != workload.Internal {
			t.Errorf("%s: got %v, want the system's error", name, err)
		}
	}
}

func TestAChangeOfAuthorityKeepsTheClusterAndEndsTheOldTrust(t *testing.T) {
	ca := newCA(t, "c")
	old := ca.CA()
	id, err := ca.ClusterID()
	expect.NoError(t, err)
	next, key, err := ca.Next(time.Now())
	expect.NoError(t, err)
	expect.Equal(t, "an unreadable key", workload.KindOf(ca.Follow(next, []byte("junk"))), workload.Invalid)
	expect.NoError(t, ca.Follow(next, key, old))
	expect.Equal(t, "authorities meanwhile", ca.Also().Authorities(), []*x509.Certificate{next, old})
	expect.NoError(t, ca.Follow(next, nil))
	expect.Equal(t, "authorities at the end", ca.Authorities(), []*x509.Certificate{next})
	for dir, want := range map[string]string{ca.dir: id, t.TempDir(): ""} {
		got, err := ClusterIDIn(dir)
		expect.NoError(t, err)
		expect.Equal(t, "the cluster's id", got, want)
	}
}

func TestAnInterruptedChangeOfAuthorityLeavesTheOldOneIssuing(t *testing.T) {
	for blocked, trusted := range map[string]int{caFile: 1, caKeyFile: 2} {
		ca := newCA(t, "c")
		old := ca.Pin()
		next, key, err := ca.Next(time.Now())
		expect.NoError(t, err)
		expect.NoError(t, os.MkdirAll(filepath.Join(ca.dir, blocked+".tmp", "full"), 0o700))
		expect.Equal(t, blocked+": fails", ca.Follow(next, key) != nil, true)
		ca, err = LoadCA(ca.dir)
		expect.NoError(t, err)
		expect.Equal(t, blocked+": issuer", ca.Pin(), old)
		expect.Equal(t, blocked+": authorities", len(ca.Authorities()), trusted)
	}
}

func TestAServerThatIsGivenTheKeyIssuesCertificates(t *testing.T) {
	first := newCA(t, "c")
	key := keyPEMOf(t, first)
	expect.Equal(t, "the first key is repeated", bytes.Contains(key, []byte(firstKey)), false)
	ca, err := KeepCA(t.TempDir(), first.Trust, key)
	expect.NoError(t, err)
	_, server := issuedBy(t, ca, Server)
	expect.Equal(t, "uses", server.Leaf().ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth})
	expect.Equal(t, "covers this machine", server.CoversHosts([]string{"", "localhost"}), true)
	_, err = KeepCA(t.TempDir(), first.Trust, nil)
	expect.Equal(t, "no key", workload.KindOf(err), workload.Invalid)
}

func expectMessage(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q in it", err, want)
	}
}

func TestAnAuthoritysRefusalsNameTheirCause(t *testing.T) {
	_, err := CreateCA(t.TempDir(), "Hall", time.Now())
	expectMessage(t, err, `cluster name "Hall"`)
	ca := newCA(t, "c")
	request, stranger := issuedBy(t, newCA(t, "c"), Agent)
	_, err = ca.Verify(stranger.Leaf(), time.Now(), Agent)
	expectMessage(t, err, "issued by another cluster")
	_, err = ca.Verify(nil, time.Now(), Agent)
	expectMessage(t, err, "exactly one URI")
	_, err = ca.Issue(request.CSR, Admin, "", nil, time.Now())
	expectMessage(t, err, `role "admin"`)
	expectMessage(t, ca.StoreKey(nil), "cannot be read")
	expect.NoError(t, os.Remove(filepath.Join(ca.dir, caKeyFile)))
	_, err = LoadCA(ca.dir)
	expectMessage(t, err, "ca.key does not exist")
}
