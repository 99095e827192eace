package setup

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// A blank machine gets the authority and a server's settings, but only after the restore has succeeded.
func TestRebuild(t *testing.T) {
	m, now, saved := Machine{Root: t.TempDir()}, time.Now(), t.TempDir()
	_, err := identity.CreateCA(saved, "hall", now)
	if err != nil {
		t.Fatal(err)
	}
	r := Rebuilding{Servers: []Server{{"s4", "192.0.2.4"}, {"s5", "192.0.2.5"}}, CACopy: saved, Cluster: "hall"}
	r.Restore = func(Installed) error { return workload.Errorf(workload.Unavailable, "no") }
	if _, err := m.Rebuild(r, now); workload.KindOf(err) != workload.Unavailable {
		t.Fatalf("got %v, want the restore's error", err)
	}
	if _, installed, _ := m.Installed(); installed || m.IsServer() {
		t.Fatal("a failed restore has left settings or an authority")
	}

	r.Restore = func(Installed) error { return nil }
	if _, err := m.Rebuild(r, now); err != nil {
		t.Fatal(err)
	}
	in, _, err := m.Installed()
	if err != nil || in.ID != "s4" || in.Raft != "192.0.2.4:7071" || in.Etcd || in.set["SLUICE_BOOTSTRAP"] != "" {
		t.Errorf("got %+v and %v, want s4 at 192.0.2.4 with an embedded etcd and without bootstrap", in, err)
	}
	if key, err := os.Stat(filepath.Join(in.CADir, "ca.key")); err != nil || key.Mode().Perm() != 0o600 {
		t.Errorf("the key's copy: got %v and %v, want mode 600", key, err)
	}

	r.CACopy = ""
	if _, err := m.Rebuild(r, now); workload.KindOf(err) != workload.Conflict {
		t.Errorf("a new authority over the old: got %v, want a conflict", err)
	}
}
