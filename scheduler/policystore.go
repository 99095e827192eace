package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/scheduler/state"
)

// Every server looks at the policy store: people change policy through any of them, and
// a leader that cannot read it has to know whether another one can.

// PolicyState tells whether policy can be written, as this server last saw the store.
func (c *core) PolicyState() (string, time.Duration, []config.Issue) { return c.policy.state() }

// loggedPolicy is what tells an older copy of the policy store.
func (s *Server) loggedPolicy() etcd.Logged { return loggedIn(s.trust.Cluster, s.machine.View()) }

func loggedIn(cluster string, v *state.View) etcd.Logged {
	return etcd.Logged{Policy: v.Stored(), Revision: v.Revision, Batch: v.PolicyBatch, Cluster: cluster, Index: v.Index, HoldsOrders: v.HoldsOrders()}
}

// Pace of looking at the store on a server that does not lead, and of a leader that
// looks for another which can read it.
const (
	storeEvery    = time.Second
	followerProbe = 10 * time.Second
	storePatience = 3 * time.Second // an etcd that elects is back by then
	storeAsk      = 5 * time.Second
)

// watchStore reads the store on followers, and hands leadership over where this server
// leads, cannot follow the policy and another can. Until then no order of a person and
// no change of policy would come into force.
func (s *Server) watchStore(ctx context.Context) error {
	tick := time.NewTicker(storeEvery)
	defer tick.Stop()
	var looked, asked time.Time
	var passed relay
	for {
		now := time.Now()
		switch leads := s.leads(); {
		case !leads && now.Sub(looked) >= followerProbe:
			looked = now
			s.policy.look(ctx)
		case leads && s.policy.fails(now) && passed.may(now) && now.Sub(asked) >= storeAsk:
			asked = now
			if to := s.whoReadsStore(ctx); to != "" && s.policy.fails(now) {
				s.log.Warn("the policy store cannot be read from here; handing leadership over", "server", s.conf.ID, "to", to)
				passed.handed(now)
				if err := s.replica.Transfer(ctx, to); err != nil {
					s.log.Warn("leadership was not handed over", "err", err)
				}
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// readsStore reports whether this server could follow the policy if it led.
func (s *Server) readsStore(ctx context.Context) bool {
	if s.trouble() != nil {
		return false
	}
	_, err := s.source.Load(ctx)
	return err == nil
}

// whoReadsStore asks the other voters to read the store now, and returns the first that
// did; "" where nobody can.
func (s *Server) whoReadsStore(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout+describeWait)
	defer cancel()
	voters := slices.DeleteFunc(s.replica.Servers(), func(m replica.Server) bool { return !m.Voter || m.ID == s.conf.ID })
	can := make(chan string, len(voters))
	for _, m := range voters {
		go func() {
			id := ""
			if conn, err := s.dial(s.machine.View().Servers[m.ID].GRPC); err == nil {
				if d, err := sluicev1.NewPeerClient(conn).Describe(ctx, &sluicev1.DescribeRequest{Policy: true}); err == nil && d.Policy {
					id = m.ID
				}
			}
			can <- id
		}()
	}
	for range voters {
		if id := <-can; id != "" {
			return id
		}
	}
	return ""
}

// relay bounds how often a server hands leadership on for the sake of the policy store:
// where the ways to etcd come and go everywhere, it would otherwise go round for ever.
type relay struct {
	last  time.Time
	pause time.Duration
}

const (
	relayMin = time.Minute
	relayMax = time.Hour
)

func (r *relay) may(now time.Time) bool { return r.last.IsZero() || now.Sub(r.last) >= r.pause }

// handed notes a hand-over. Each that comes soon after the one before doubles the pause.
func (r *relay) handed(now time.Time) {
	if r.last.IsZero() || now.Sub(r.last) > 2*relayMax {
		r.pause = relayMin
	} else {
		r.pause = min(2*r.pause, relayMax)
	}
	r.last = now
}
