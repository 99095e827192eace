// Package seal encrypts secrets wherever a cluster writes them: the log, its snapshots, the history
// and backups hold only what Seal returns. DESIGN.md says where the key is stored and what it protects
// against.
package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"

	"github.com/sluice-project/sluice/workload"
)

// Key opens and seals the secrets of one cluster.
type Key struct{ root []byte }

// NewKey makes a key from at least 32 secret bytes.
func NewKey(root []byte) Key { return Key{root} }

const (
	format   = 1 // This is the first byte of a sealed value.
	saltSize = 32
)

// Seal encrypts a value under a freshly derived key. Open decrypts it only for the same context, so
// one sealed value cannot be swapped for another.
func (k Key) Seal(context string, value []byte) ([]byte, error) {
	salt := make([]byte, saltSize)
	rand.Read(salt) // It never fails.
	box, err := k.box(salt)
	if err != nil {
		return nil, err
	}
	return box.Seal(append([]byte{format}, salt...), nil, value, []byte(context)), nil
}

// Open returns a value that was sealed for the context. The error is of kind Denied and
// tells nothing of the value.
func (k Key) Open(context string, sealed []byte) ([]byte, error) {
	refused := workload.Errorf(workload.Denied, "the data was encrypted for another purpose or by another cluster, or was altered")
	if len(sealed) < 1+saltSize || sealed[0] != format {
		return nil, refused
	}
	box, err := k.box(sealed[1 : 1+saltSize])
	if err != nil {
		return nil, err
	}
	value, err := box.Open(nil, nil, sealed[1+saltSize:], []byte(context))
	if err != nil {
		return nil, refused
	}
	return value, nil
}

func (k Key) box(salt []byte) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, k.root, salt, "sluice secret v1", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
