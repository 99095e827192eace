package etcd_test

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/workload"
)

// A cluster neither reads nor writes a prefix that another has marked, whatever their names.
func TestAPrefixHasOneOwner(t *testing.T) {
	t.Parallel()
	e, err := etcd.Embed(t.TempDir(), etcd.EmbedOptions{Volatile: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	cluster := func(id string, alwaysMarks bool) *etcd.Source {
		s, err := etcd.Dial(etcd.Options{Endpoints: []string{e.Endpoint()}, Timeout: time.Minute,
			Logged: func() etcd.Logged { return etcd.Logged{Cluster: "sluice", ClusterID: id, AlwaysMarks: alwaysMarks} }})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		return s
	}
	refused := func(when string, s *etcd.Source) {
		t.Helper()
		if err := s.Claim(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		_, readErr := s.Load(t.Context())
		_, writeErr := s.Apply(t.Context(), config.Batch{Edits: []config.Edit{tenant("x", 1)}}, config.AnyRevision)
		if workload.KindOf(readErr) != workload.Conflict || workload.KindOf(writeErr) != workload.Conflict {
			t.Errorf("%s: got %v and %v, want two conflicts", when, readErr, writeErr)
		}
	}
	released, upgraded, namesake := cluster("", false), cluster("aaaaaaaaaaaa", false), cluster("bbbbbbbbbbbb", true)
	apply(t, released, config.AnyRevision, tenant("a", 1))
	refused("a new cluster after an earlier release", namesake)
	apply(t, upgraded, config.AnyRevision, tenant("b", 1))
	refused("a new cluster after a marked batch", namesake)
	refused("another upgraded cluster", cluster("cccccccccccc", false))

	if err := namesake.Claim(t.Context(), "aaaaaaaaaaaa"); err != nil {
		t.Fatal(err)
	}
	if snap, err := namesake.Load(t.Context()); err != nil || len(snap.Documents) != 2 {
		t.Errorf("the heir: got %d documents and %v, want 2", len(snap.Documents), err)
	}
	refused("the former owner", upgraded)
}
