package scheduler

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

// The servers were off for a month, and only one of two has the authority's key. The first server has no --join.
func TestALeaderFormsAlthoughTheKeylessServersHaveExpired(t *testing.T) {
	t.Parallel()
	for keeper, keyless := range map[string]string{"s1": "s2", "s2": "s1"} {
		t.Run("the key is on "+keeper, func(t *testing.T) {
			t.Parallel()
			g := newElectingGroup(t)
			addresses := map[string]string{"s1": g.host + ":0", "s2": g.host + ":0"}
			g.adjust = func(conf *Config) {
				conf.Snapshots = raftlog.Snapshots{} // A young cluster has taken none.
				conf.GRPC = addresses[conf.ID]
			}
			startPair(g, keeper, keyless)
			for id, s := range g.running {
				addresses[id] = s.GRPCAddr()
			}
			ca := g.running[keeper].ca(t)
			keys := g.running[keyless].keys
			g.stop["s2"]()
			g.stop["s1"]()

			req, err := identity.NewRequest()
			expect.NoError(t, err)
			old, err := ca.Issue(req.CSR, identity.Server, keyless, nil, time.Now().AddDate(0, -1, 0))
			expect.NoError(t, err)
			expect.NoError(t, keys.Credential().Renew(req, old))
			expect.NoError(t, keys.Credential().Save(filepath.Dir(keys.CredentialFile())))

			token := g.token
			g.token = ""
			s1 := g.start("s1")
			g.token = token
			s2 := g.start("s2", addresses["s1"])
			wait.Until(t, "a server leads", func() bool { return s1.leads() || s2.leads() })
			wait.Until(t, "the certificate is an ordinary one", func() bool {
				return !identity.Due(g.running[keyless].keys.Credential().Leaf(), time.Now())
			})
		})
	}
}

// startPair starts two voters, of which only one keeps the authority's key.
func startPair(g *testGroup, keeper, keyless string) {
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	var err error
	g.token, err = s1.IssueToken(g.t.Context(), "server", "s2", nil, time.Hour, "test")
	expect.NoError(g.t, err)
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 votes", func() bool {
		members := s1.cluster.Servers()
		votes := len(members) == 2 && members[0].Voter && members[1].Voter
		return votes && s2.announced() && s2.machine.View().Agreed() == state.SchemaVersion
	})
	expect.NoError(g.t, again(func() error {
		_, err := s1.authority.SetKeepers(g.t.Context(), &sluicev1.KeepAuthorityRequest{Servers: []string{keeper}})
		return err
	}))
	wait.Until(g.t, "the key is dropped", func() bool { return g.running[keyless].described().Keyless })
}
