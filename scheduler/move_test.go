//go:build !race

// raft v1.7.3 reads a peer's id without its lock (updateLastAppended) while the leader stores the
// peer's new address. The id stays the same, but the race detector reports the read.

package scheduler

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/wait"
)

// Every server starts at another address. Two of them are told where the third is.
func TestAllServersMove(t *testing.T) {
	t.Parallel()
	g := newElectingGroup(t)
	g.three()
	for _, id := range []string{"s1", "s2", "s3"} {
		g.stop[id]()
	}
	clear(g.raft)
	s1 := g.start("s1")
	all := []*Server{s1, g.start("s2", s1.GRPCAddr()), g.start("s3", s1.GRPCAddr())}
	wait.Until(g.t, "the log has the new addresses", func() bool {
		return !slices.ContainsFunc(all, func(s *Server) bool {
			return !s.announced() || s1.cluster.View().Servers[s.conf.ID].Raft != g.raft[s.conf.ID]
		})
	})
	g.stop["s1"]()
	g.person(all[1], "ann", "admin")
}
