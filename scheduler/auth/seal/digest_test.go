package seal

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestADigestDependsOnTheValueTheKeyAndItsPurpose(t *testing.T) {
	root, value := bytes.Repeat([]byte{1}, 32), []byte("a")
	digest := NewKey(root).Digest(value)
	expect.Equal(t, "a second digest", NewKey(root).Digest(value), digest)
	plain := hmac.New(sha256.New, root)
	plain.Write(value)
	for name, other := range map[string][]byte{
		"another value": NewKey(root).Digest([]byte("b")),
		"another key":   NewKey(bytes.Repeat([]byte{2}, 32)).Digest(value),
		"a plain HMAC":  plain.Sum(nil),
	} {
		expect.Equal(t, name+" gives the same", bytes.Equal(other, digest), false)
	}
}
