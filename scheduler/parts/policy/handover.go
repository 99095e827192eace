package policy

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
)

// Every server checks the policy store. People change policy through any server, and a leader that
// cannot read the store must know whether another server can.

// These intervals pace a follower's reads of the store, and a leader's search for a server that can
// read it.
const (
	storeEvery           = time.Second
	followerProbe        = 10 * time.Second
	storeGrace           = 3 * time.Second // An etcd election is over by then.
	readerSearchInterval = 5 * time.Second
)

// Run reads the store on followers. A leader that cannot read the store hands over to a server that
// can, because no changed document comes into force until then.
func (s *Service) Run(ctx context.Context) error {
	tick := time.NewTicker(storeEvery)
	defer tick.Stop()
	var probed, asked time.Time
	var backoff handoverBackoff
	for {
		now := time.Now()
		if s.storeFailing(now) {
			s.tryOtherMembers()
		}
		switch leads := s.group.Leads(); {
		case !leads && now.Sub(probed) >= followerProbe:
			probed = now
			s.probeStore(ctx)
		case leads && s.storeFailing(now) && backoff.allows(now) && now.Sub(asked) >= readerSearchInterval:
			asked = now
			if to := s.findStoreReader(ctx); to != "" && s.storeFailing(now) {
				s.Logger.Warn("the policy store cannot be read from here; handing leadership over", "server", s.Self, "to", to)
				backoff.record(now)
				if err := s.group.Transfer(ctx, to); err != nil {
					s.Logger.Warn("cannot transfer leadership", "err", err)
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

// canReadStore reports whether this server could follow the policy if it led.
func (s *Service) canReadStore(ctx context.Context) bool {
	if s.group.Trouble() != nil {
		return false
	}
	_, err := s.source.Load(ctx)
	return err == nil
}

// findStoreReader asks the other voters to read the store, and returns the first that succeeds, or
// "".
func (s *Service) findStoreReader(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout+time.Second)
	defer cancel()
	voters := slices.DeleteFunc(s.group.Servers(), func(m raftlog.Server) bool { return !m.Voter || m.ID == s.Self })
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

// handoverBackoff limits how often a server hands over because of the policy store. If every
// server's link to etcd flaps, leadership would otherwise circle for ever.
type handoverBackoff struct {
	last  time.Time
	pause time.Duration
}

const (
	minHandoverPause = time.Minute
	maxHandoverPause = time.Hour
)

func (r *handoverBackoff) allows(now time.Time) bool {
	return r.last.IsZero() || now.Sub(r.last) >= r.pause
}

// record notes a handover. One that soon follows the previous one doubles the pause.
func (r *handoverBackoff) record(now time.Time) {
	if r.last.IsZero() || now.Sub(r.last) > 2*maxHandoverPause {
		r.pause = minHandoverPause
	} else {
		r.pause = min(2*r.pause, maxHandoverPause)
	}
	r.last = now
}
