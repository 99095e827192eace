package identity

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// A server works without the authority's key as long as another one holds it, which signs
// for it. It keeps what is derived from the key, since each server that may lead opens
// secrets and speaks to etcd.

const (
	derivedFile = "derived.key"
	derivedKey  = "DERIVED KEY" // This is the type of the PEM blocks.
	purposeHead = "Purpose"
)

// Every server needs the derived keys for these purposes.
const (
	ForSecrets = "secrets"
	forEtcd    = "etcd authority"
)

func errKeyNotHeld() error {
	return workload.Errorf(workload.Unavailable, "this server does not hold the certificate authority's key").Hint("sluice cluster authority shows which servers do")
}

// HoldsKey reports whether this machine has the authority's key.
func (ca *CA) HoldsKey() bool { return ca.now.Load().key != nil }

// DerivedPEM encodes the derived keys for a server that does not get the authority's key.
func (ca *CA) DerivedPEM() (text []byte, err error) {
	for _, purpose := range []string{ForSecrets, forEtcd} {
		key, err := ca.Derive(purpose)
		if err != nil {
			return nil, err
		}
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: derivedKey, Headers: map[string]string{purposeHead: purpose}, Bytes: key})...)
	}
	return text, nil
}

// DropKey forgets the key, on disk as well.
func (ca *CA) DropKey() error {
	text, err := ca.DerivedPEM()
	if err == nil {
		err = replaceSecret(filepath.Join(ca.dir, derivedFile), text)
	}
	if err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(ca.dir, caKeyFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	ca.now.Store(&issuer{cert: ca.CA(), derived: readDerived(text)})
	return nil
}

// StoreKey stores the key that KeyPEM returned on another server. The error is of kind Unavailable if
// the two servers do not use the same authority yet.
func (ca *CA) StoreKey(key []byte) error {
	block, _ := pem.Decode(key)
	if block == nil {
		return workload.Errorf(workload.Invalid, "the certificate authority's key cannot be read")
	}
	signer, err := parseKey("another server's answer", block.Bytes)
	if err != nil {
		return err
	}
	if pub, ok := ca.CA().PublicKey.(*ecdsa.PublicKey); !ok || !pub.Equal(signer.Public()) {
		return workload.Errorf(workload.Unavailable, "the key belongs to another certificate authority")
	}
	file := filepath.Join(ca.dir, caKeyFile)
	if err := replaceSecret(file, key); err != nil {
		return err
	}
	first, err := readFirst(file, signer)
	if err != nil {
		return err
	}
	ca.now.Store(&issuer{cert: ca.CA(), key: signer, first: first})
	return nil
}

// Restore rewrites the key's file if it is missing. Another server that shares the directory may
// have removed it.
func (ca *CA) Restore() error {
	file := filepath.Join(ca.dir, caKeyFile)
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := ca.KeyPEM()
	if err != nil {
		return err
	}
	return replaceSecret(file, text)
}

// loadDerived opens an authority whose key is elsewhere.
func loadDerived(dir string, t Trust, missing error) (*CA, error) {
	text, err := readSecret(filepath.Join(dir, derivedFile))
	if workload.KindOf(err) == workload.NotFound {
		return nil, missing
	}
	if err != nil {
		return nil, err
	}
	derived := readDerived(text)
	if derived[ForSecrets] == nil {
		return nil, workload.Errorf(workload.Invalid, "%s in %s cannot be read", derivedFile, dir).
			Hint("put ca.key there, from a server that holds it")
	}
	ca := &CA{Trust: t, dir: dir}
	ca.now.Store(&issuer{cert: t.CA(), derived: derived})
	return ca, nil
}

func readDerived(text []byte) map[string][]byte {
	keys := map[string][]byte{}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == derivedKey {
			keys[block.Headers[purposeHead]] = bytes.Clone(block.Bytes)
		}
	}
	return keys
}

// CoversHosts reports whether a server's certificate is good for all of these hosts.
func (c *Credential) CoversHosts(hosts []string) bool {
	leaf := c.Leaf()
	return !slices.ContainsFunc(hosts, func(h string) bool { return h != "" && leaf.VerifyHostname(h) != nil })
}
