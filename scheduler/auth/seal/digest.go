package seal

import (
	"crypto/hmac"
	"crypto/sha256"
)

// Digest tells equal values from different ones. Without the key, nobody can try guesses
// against it.
func (k Key) Digest(value []byte) []byte {
	mac := hmac.New(sha256.New, k.root)
	mac.Write([]byte("sluice digest v1\x00"))
	mac.Write(value)
	return mac.Sum(nil)
}
