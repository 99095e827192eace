package etcd_test

import (
	"context"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/scheduler/store/etcd/etcdtest"
)

// An older etcd reports a watch as up to date before it delivers past events.
func TestHistoryIsWholeWithAnEarlyWord(t *testing.T) {
	store := etcdtest.New()
	s := store.Source(func(ctx context.Context, _ string) error { return ctx.Err() }, etcd.Options{})
	for n := range 3 {
		apply(t, s, config.AnyRevision, tenant("a", n+1))
	}
	apply(t, s, config.AnyRevision, tenant("b", 1))
	count := func(want int) {
		t.Helper()
		versions, err := s.History(t.Context(), config.Key{Kind: config.KindTenant, Name: "a"})
		if err != nil || len(versions) != want {
			t.Errorf("%d versions, want %d, %v", len(versions), want, err)
		}
	}
	count(3)
	apply(t, s, config.AnyRevision, remove(config.KindTenant, "a"))
	count(4)
}
