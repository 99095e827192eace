package policy

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/replica"
)

// Every server looks at the policy store: people change policy through any of them, and
// a leader that cannot read it has to know whether another one can.

// Pace of looking at the store on a server that does not lead, and of a leader that
// looks for another which can read it.
const (
	storeEvery    = time.Second
	followerProbe = 10 * time.Second
	storePatience = 3 * time.Second // an etcd that elects is back by then
	storeAsk      = 5 * time.Second
)

// Run reads the store on followers, and hands leadership over where this server
// leads, cannot follow the policy and another can. Until then no change of a document
// would come into force.
func (s *Service) Run(ctx context.Context) error {
	tick := time.NewTicker(storeEvery)
	defer tick.Stop()
	var looked, asked time.Time
	var passed relay
	for {
		now := time.Now()
		switch leads := s.group.Leads(); {
		case !leads && now.Sub(looked) >= followerProbe:
			looked = now
			s.look(ctx)
		case leads && s.fails(now) && passed.may(now) && now.Sub(asked) >= storeAsk:
			asked = now
			if to := s.whoReadsStore(ctx); to != "" && s.fails(now) {
				s.Logger.Warn("the policy store cannot be read from here; handing leadership over", "server", s.Self, "to", to)
				passed.handed(now)
				if err := s.group.Transfer(ctx, to); err != nil {
					s.Logger.Warn("leadership was not handed over", "err", err)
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
func (s *Service) readsStore(ctx context.Context) bool {
	if s.group.Trouble() != nil {
		return false
	}
	_, err := s.source.Load(ctx)
	return err == nil
}

// whoReadsStore asks the other voters to read the store now, and returns the first that
// did; "" where nobody can.
func (s *Service) whoReadsStore(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout+time.Second)
	defer cancel()
	voters := slices.DeleteFunc(s.group.Servers(), func(m replica.Server) bool { return !m.Voter || m.ID == s.Self })
	can := make(chan string, len(voters))
	for _, m := range voters {
		go func() {
			id := ""
			if conn, err := s.group.Dial(s.group.View().Servers[m.ID].GRPC); err == nil {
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
