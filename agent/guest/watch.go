package guest

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	// quietPolls is how many polls may pass without a look at a closed node for which no work waits.
	quietPolls = 5
	// stuckAfter is how long work may wait beside enough free GPUs of the open node. After that it
	// evidently needs something else, and the free GPUs no longer count for it.
	stuckAfter = 20 * time.Second
)

// reading is what the guest last said.
type reading struct {
	node  Node
	queue Queue
	err   error
	loans int // It is Lender.loans at the start of the reading.
	// passed says since when each request has waited beside enough free GPUs.
	passed map[string]time.Time
}

// Run reads the guest, and keeps the node closed while no replica runs.
func (l *Lender) Run(ctx context.Context) {
	for round := 0; ; round++ {
		l.poll(ctx, round%quietPolls == 0)
		l.host.Changed()
		if !pace.Sleep(ctx, l.config.Poll) {
			return
		}
	}
}

func (l *Lender) poll(ctx context.Context, thorough bool) {
	l.acting.Lock()
	l.mu.Lock()
	replica, last := l.replica, l.reading
	next := reading{node: last.node, loans: l.loans}
	l.mu.Unlock()
	if !replica {
		l.reclaim(ctx, Interrupted)
	}
	l.acting.Unlock()

	// The guest may take long to answer, so nothing waits for these calls. The queue comes first: work that
	// starts in between is then seen twice, and never missed.
	g, gpus := l.config.Guest, l.host.GPUs()
	next.queue, next.err = g.Queue(ctx, max(gpus, 1))
	now := l.current()
	quiet := last.err == nil && last.loans == next.loans && len(next.queue.Fits) == 0 && !now.Lent && !now.Fenced && now.Occupied == ""
	if next.err == nil && (thorough || !quiet) {
		next.node, next.err = g.Inspect(ctx)
		if next.err == nil && !replica {
			next.node, next.err = l.keepClosed(ctx, next)
		}
	}
	next.notePassed(last, gpus)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reading = next
}

// keepClosed closes a node that no replica lends, and lifts a fence that is no longer needed. It leaves
// alone any work that came without a loan.
func (l *Lender) keepClosed(ctx context.Context, r reading) (Node, error) {
	l.acting.Lock()
	defer l.acting.Unlock()
	l.mu.Lock()
	outdated := l.loans != r.loans
	l.mu.Unlock()
	node, err := r.node, error(nil)
	if outdated {
		return node, nil
	}
	if node.Open {
		if node, err = closeNode(ctx, l.config.Guest); err != nil {
			return node, err
		}
	}
	switch now := l.current(); {
	case now.Lent && len(node.staying()) > 0: // The fence has failed, but the guest may still obey.
		return node, l.config.Guest.Evict(ctx, node.staying(), true)
	case now.Lent:
		return node, nil
	case now.Fenced:
		return node, l.unfence(ctx, node)
	case len(node.staying()) > 0 || (now.Occupied != "" && len(node.Work) > 0):
		return node, l.record(func(n *loan) { n.Occupied = names(node.Work) })
	}
	return node, l.record(func(n *loan) { n.Occupied = "" })
}

// used counts the GPUs of the node's work. Work without GPUs counts as one, so that the node is not empty.
func (n Node) used() int {
	sum := 0
	for _, w := range n.Work {
		sum += w.GPUs
	}
	return max(sum, min(len(n.Work), 1))
}

func (r *reading) notePassed(last reading, gpus int) {
	r.passed = map[string]time.Time{}
	for _, request := range r.queue.Fits {
		if !r.node.Open || request.GPUs > gpus-r.node.used() {
			continue
		}
		since, known := last.passed[request.ID]
		if !known {
			since = time.Now()
		}
		r.passed[request.ID] = since
	}
}

// Status is what the agent reports of its guest.
type Status struct {
	// Foreign is Lender.Held, unless a replica has the node.
	Foreign string
	// Lendable is set if a replica that started now would be of use.
	Lendable bool
	// Unavailable is as in Node.
	Unavailable string
	Report      workload.GuestReport
	Replica     workload.ReplicaStatus
	// Fault needs a person's attention.
	Fault error
}

// Status returns the newest knowledge of the guest.
func (l *Lender) Status() Status {
	gpus := l.host.GPUs()
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.reading
	s := Status{Report: workload.GuestReport{Guest: l.config.Kind}, Replica: workload.ReplicaStatus{Load: -1}, Fault: l.fenceErr}
	if !l.replica {
		s.Foreign = l.held()
	}
	if r.err != nil {
		s.Report.Error, s.Replica.Note = r.err.Error(), r.err.Error()
		if s.Fault == nil && r.err != errNotRead {
			s.Fault = workload.Errorf(workload.Unavailable, "%s: %w", l.config.Kind, r.err).Hint("check the guest's servers, and the agent's --guest-config and --guest-node")
		}
		return s
	}
	unwanted := r.queue.Elsewhere && len(r.queue.Fits) == 0
	s.Lendable = l.replica || (l.held() == "" && !l.loan.Fenced && r.node.Unavailable == "" && !unwanted)
	s.Unavailable = r.node.Unavailable
	if l.loan.Fenced {
		s.Unavailable = "the guest is fenced"
	}
	if r.node.Unavailable == "" {
		s.Report.Waiting = slices.Clone(r.queue.Fits[:min(len(r.queue.Fits), workload.MaxGuestRequests)])
	}
	if !l.replica || r.loans != l.loans {
		return s
	}
	s.Replica = workload.ReplicaStatus{Ready: r.node.Open && r.node.Unavailable == "", Load: int64(r.node.used()), Note: r.node.Unavailable}
	for _, w := range r.node.Work[:min(len(r.node.Work), workload.MaxGuestRequests)] {
		s.Report.Running = append(s.Report.Running, w.ID)
	}
	s.Report.Free = max(gpus-r.node.used(), 0)
	for _, since := range r.passed { // One is enough, so order does not matter.
		if time.Since(since) > stuckAfter {
			s.Report.Free = 0
		}
	}
	return s
}
