package seal

import (
	"bytes"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOpensForItsContextAlone(t *testing.T) {
	key, other := NewKey(bytes.Repeat([]byte{1}, 32)), NewKey(bytes.Repeat([]byte{2}, 32))
	value := []byte("hf_canary")
	sealed, err := key.Seal("research/hf-token/7", value)
	if err != nil || bytes.Contains(sealed, value) {
		t.Fatalf("%q, %v", sealed, err)
	}
	if again, _ := key.Seal("research/hf-token/7", value); bytes.Equal(again, sealed) {
		t.Error("one value is sealed alike twice")
	}
	if got, err := key.Open("research/hf-token/7", sealed); err != nil || !bytes.Equal(got, value) {
		t.Errorf("%q, %v", got, err)
	}
	refused := func(name string, k Key, context string, sealed []byte) {
		if got, err := k.Open(context, sealed); got != nil || workload.KindOf(err) != workload.Denied {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	refused("another tenant", key, "open/hf-token/7", sealed)
	refused("another version", key, "research/hf-token/8", sealed)
	refused("another cluster", other, "research/hf-token/7", sealed)
	for i := range sealed {
		changed := bytes.Clone(sealed)
		changed[i] ^= 1
		refused("an altered byte", key, "research/hf-token/7", changed)
		refused("a part", key, "research/hf-token/7", sealed[:i])
	}
}

func TestEachValueHasASaltOfItsOwn(t *testing.T) {
	salt := func() []byte {
		sealed, err := NewKey(make([]byte, 32)).Seal("", nil)
		expect.NoError(t, err)
		return sealed[1 : 1+saltSize]
	}
	expect.Equal(t, "equal salts", bytes.Equal(salt(), salt()), false)
}
