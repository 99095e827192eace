package identity

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Without its key an authority signs nothing, even after a restart, but still supplies the derived
// keys. It accepts its own key back from another server, and refuses any other.
func TestAuthorityWithoutItsKey(t *testing.T) {
	now := time.Now()
	ca, other := newCA(t, "hall"), newCA(t, "hall")
	text, err := ca.KeyPEM()
	if err != nil {
		t.Fatal(err)
	}
	secrets, err := ca.Derive(ForSecrets)
	if err != nil {
		t.Fatal(err)
	}
	etcd, err := ca.Etcd()
	if err != nil {
		t.Fatal(err)
	}
	req, err := NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	if err := ca.DropKey(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(ca.dir, caKeyFile)); !os.IsNotExist(err) {
		t.Errorf("the key is still on disk: %v", err)
	}
	loaded, err := LoadCA(ca.dir)
	if err != nil {
		t.Fatal(err)
	}
	derived, err := loaded.DerivedPEM()
	if err != nil {
		t.Fatal(err)
	}
	joined, err := KeepCA(t.TempDir(), ca.Trust, derived)
	if err != nil {
		t.Fatal(err)
	}
	for what, ca := range map[string]*CA{"at once": ca, "after a restart": loaded, "joined": joined} {
		_, issue := ca.Issue(req.CSR, Agent, "n1", nil, now)
		_, give := ca.KeyPEM()
		_, _, next := ca.Next(now)
		_, derive := ca.Derive("next authority")
		for _, err := range []error{issue, give, next, derive} {
			if workload.KindOf(err) != workload.Unavailable {
				t.Errorf("%s: %v", what, err)
			}
		}
		key, err := ca.Derive(ForSecrets)
		store, e := ca.Etcd()
		if ca.HoldsKey() || err != nil || e != nil || !bytes.Equal(key, secrets) || !bytes.Equal(store.PEM(), etcd.PEM()) {
			t.Errorf("%s: other keys follow from it: %v, %v", what, err, e)
		}
	}
	stranger, err := other.KeyPEM()
	if err != nil {
		t.Fatal(err)
	}
	if err := loaded.StoreKey(stranger); err == nil || loaded.HoldsKey() {
		t.Error("it took the key of another authority")
	}
	if err := loaded.StoreKey(text); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(ca.dir, caKeyFile)); err != nil {
		t.Fatal(err)
	}
	if err := loaded.Restore(); err != nil {
		t.Fatal(err)
	}
	again, err := LoadCA(ca.dir)
	if err != nil || !again.HoldsKey() {
		t.Fatalf("the key is not on disk again: %v", err)
	}
	if _, err := again.Issue(req.CSR, Agent, "n1", nil, now); err != nil {
		t.Error(err)
	}
}

func TestServersThatShareADirectoryDoNotDisturbEachOther(t *testing.T) {
	ca := newCA(t, "c")
	other, err := LoadCA(ca.dir)
	expect.NoError(t, err)
	next, key, err := ca.Next(time.Now())
	expect.NoError(t, err)
	expect.NoError(t, ca.Follow(next, key))
	expect.NoError(t, other.Restore())
	_, err = LoadCA(ca.dir) // The old key would not fit.
	expect.NoError(t, err)
	expect.NoError(t, ca.DropKey())
	expect.NoError(t, other.DropKey())
}
