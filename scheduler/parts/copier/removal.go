package copier

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/workers"
)

const (
	// removalWait lets a script remove a server right after a join, if the copy takes only moments.
	removalWait = 15 * time.Second
	removalPoll = 200 * time.Millisecond
	// quickListTimeout is what a dead server adds to its removal. Released clients wait for 10 s.
	quickListTimeout = 3 * time.Second
)

// compare names what this server has yet to copy of a kind, and has the copy begin. It leaves out what no server has.
func (c *Copier) compare(ctx context.Context, k *kind, offers []Offer) ([]string, error) {
	if err := c.cluster.CaughtUp(ctx); err != nil {
		return nil, err
	}
	items, err := k.holder.Lacking(ctx, offers)
	if err != nil {
		return nil, err
	}
	names := c.noteBacklog(k, items, c.cluster.OtherMembers(), nil).names
	if len(names) > 0 {
		select {
		case k.wake <- struct{}{}:
		default:
		}
	}
	return slices.Clone(names), nil
}

// ListLacking implements a method of sluicev1.PeerServer.
func (p Lists) ListLacking(ctx context.Context, _ *sluicev1.ListLackingRequest) (*sluicev1.ListLackingResponse, error) {
	names, err := p.c.compare(ctx, p.c.kinds[inventory.Data], nil)
	return &sluicev1.ListLackingResponse{Server: p.c.env.Self, Names: names}, wire.ToStatus(err)
}

// Leaver is the member that is to be removed.
type Leaver struct {
	ID    string
	Alive bool // It has just answered another question.
}

// CheckRemoval refuses to let another member go while it may have the last copy of something. It may be dead, or of
// an earlier release.
func (c *Copier) CheckRemoval(ctx context.Context, leaver Leaver) error {
	leaving := leaver.ID
	if !slices.ContainsFunc(c.cluster.OtherMembers(), func(m part.Member) bool { return m.ID == leaving }) {
		return nil
	}
	began, limit := time.Now(), removalWait
	if deadline, bounded := ctx.Deadline(); bounded { // The caller must still get the answer.
		limit = min(limit, time.Until(deadline)*3/4)
	}
	names, err := c.lastCopies(ctx, leaver)
	if err != nil {
		return workload.Errorf(workload.Unavailable, "cannot tell whether server %s has the last copy of a file: %v", leaving, err).
			Hint("sluice doctor; --force removes %s anyway", leaving)
	}
	waiting, cancel := context.WithDeadline(ctx, began.Add(limit))
	defer cancel()
	for len(names) > 0 && part.Wait(waiting, nil, removalPoll) {
		if left, err := c.lastCopies(waiting, leaver); err == nil {
			names = left
		}
	}
	if len(names) == 0 {
		return nil
	}
	return workload.Errorf(workload.Conflict, "server %s may have the last copy of %s", leaving, display.FirstFew(names)).
		Hint("keep it running, and repeat the command once sluice cluster members shows that the leader lacks nothing; --force gives these up")
}

func (c *Copier) lastCopies(ctx context.Context, leaver Leaver) ([]string, error) {
	names, errs := make([][]string, len(inventory.Kinds)), make([]error, len(inventory.Kinds))
	var all workers.Group
	for i, name := range inventory.Kinds {
		if k := c.kinds[name]; k != nil {
			all.Go(func() { names[i], errs[i] = c.lastCopiesOf(ctx, k, leaver) })
		}
	}
	all.Wait()
	return slices.Concat(names...), cmp.Or(ctx.Err(), cmp.Or(errs...))
}

// lastCopiesOf lets any member vouch for data, as all compare that with the same log. Another member may not know
// that it lacks code or trends, so this one must have those itself. They are small.
func (c *Copier) lastCopiesOf(ctx context.Context, k *kind, leaver Leaver) ([]string, error) {
	offers := c.collectOffers(ctx, k, quickListTimeout)
	if leaver.Alive && slices.ContainsFunc(offers, func(o Offer) bool { return o.Server == leaver.ID && o.Stale }) {
		return []string{string(k.name) + " that it does not list"}, nil
	}
	names, err := c.compare(ctx, k, offers)
	if k.name == inventory.Data && len(names) > 0 {
		names = c.lackedByAll(ctx, names, leaver.ID)
	}
	return names, err
}

// lackedByAll drops the names that another member has. It counts no copy on a member that does not answer.
func (c *Copier) lackedByAll(ctx context.Context, names []string, leaving string) []string {
	ctx, cancel := context.WithTimeout(ctx, quickListTimeout)
	defer cancel()
	others := c.cluster.OtherMembers()
	answers := make(chan *sluicev1.ListLackingResponse, len(others))
	for _, m := range others {
		go func() { answers <- c.requestLacking(ctx, m) }()
	}
	for left := len(others); left > 0 && len(names) > 0; left-- {
		// The answer names its server, as a new one may have taken the address of the one that leaves.
		if answer := <-answers; answer != nil && answer.GetServer() != leaving {
			theirs := slices.Sorted(slices.Values(answer.GetNames()))
			names = slices.DeleteFunc(names, func(name string) bool {
				_, lacks := slices.BinarySearch(theirs, name)
				return !lacks
			})
		}
	}
	return names
}

// requestLacking returns nil for a member that cannot tell.
func (c *Copier) requestLacking(ctx context.Context, m part.Member) (answer *sluicev1.ListLackingResponse) {
	_ = c.call(ctx, m, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		answer, err = sluicev1.NewPeerClient(conn).ListLacking(ctx, &sluicev1.ListLackingRequest{}, grpc.MaxCallRecvMsgSize(maxListBytes))
		return err
	})
	return answer
}
