package offline

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/parts/progress"
	"github.com/sluice-project/sluice/agent/parts/session"
	"github.com/sluice-project/sluice/agent/parts/workers"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/store"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

const (
	// shutdownPoll is the time between two searches for jobs that have ended.
	shutdownPoll = 500 * time.Millisecond
	// shutdownTimeout is how long the last report may delay a shutdown. It outlasts an election.
	shutdownTimeout = 10 * time.Second
	// shutdownCallTimeout bounds the call to one server.
	shutdownCallTimeout = 3 * time.Second
)

// shutdownReporter tells the leader of the jobs that end after the agent. It changes nothing on disk, so the next
// agent reports whatever has not arrived.
type shutdownReporter struct {
	config session.Dialer
	memory reconcile.Memory
	root   string
	ended  map[string]bool // The key is the id of a run in report.Ends.
	report *pb.ReportShutdownRequest
	sent   bool
}

// reportShutdown reports at once, so that the other nodes of a gang save too, and again after each job's end.
// The caller calls finish once all workloads have ended.
func reportShutdown(ctx context.Context, config session.Dialer, log *slog.Logger, s *store.Store, root string) (finish func()) {
	rec, damage, err := s.Load()
	plan, planErr := wire.DecodePlan(rec.PlanBody)
	if config.TLS == nil || err != nil || damage != "" || planErr != nil {
		return func() {}
	}
	r := &shutdownReporter{config: config, memory: rec.Memory, root: root, ended: map[string]bool{},
		report: &pb.ReportShutdownRequest{Node: string(plan.Node), BootId: string(rec.Durable.Boot)}}
	for _, e := range rec.Journal {
		r.report.Journal = append(r.report.Journal, session.ReportToProto(e))
	}
	early, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { r.repeat(early, func(error) bool { return r.report.Done }) })
	return func() {
		stop()
		wg.Wait()
		last, cancel := context.WithTimeout(ctx, shutdownTimeout)
		defer cancel()
		err := r.repeat(last, func(err error) bool {
			return err == nil || workload.KindOf(err) != workload.Unavailable || len(r.ended) == 0
		})
		if err != nil && len(r.ended) > 0 {
			log.Warn("no server has learned that the jobs have ended; the next agent reports them", "error", err)
		}
	}
}

// repeat sends the report whenever it has news, until enough accepts the result.
func (r *shutdownReporter) repeat(ctx context.Context, enough func(error) bool) error {
	for {
		var err error
		if r.collect(); !r.sent {
			err = r.send(ctx)
			r.sent = err == nil
		}
		if enough(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(shutdownPoll):
		}
	}
}

// collect adds the new ends to the report. A lent node's return needs the next agent, which asks the guest.
func (r *shutdownReporter) collect() {
	ended, live := runner.Unreleased(r.root)
	done := true
	for _, run := range live {
		m, err := part.DecodeMeta(run.Meta)
		done = done && err == nil && m.Run.Train == nil
	}
	for _, end := range ended {
		switch m, err := part.DecodeMeta(end.Meta); {
		case err != nil || part.Lends(m.Run):
			done = false
		case m.Run.Train != nil && !r.ended[end.ID]:
			r.addEnd(m, end)
		}
	}
	r.report.Done = done
}

// addEnd lets a reconciler word the events of an end, as the next agent's will.
func (r *shutdownReporter) addEnd(m part.Meta, end runner.Ended) {
	end.Wrote = m.Watch.Changed()
	exit := workers.RecordedExit(m.Run.ID, end)
	exit.Used = new(progress.Usage).Total(m.Run.ID, end)
	workers.LastWords(&exit, end)
	restart := reconcile.Restarted{Boot: r.memory.Durable.Boot, Ended: []reconcile.RunEnd{{Run: m.Run, Exit: exit}}}
	now := reconcile.Now{Wall: workload.Instant(time.Now().UnixMilli())}
	_, effects := reconcile.Step(reconcile.New(workload.NodeID(r.report.Node), r.memory.Durable, nil), restart, now)
	for _, effect := range effects {
		if e, is := effect.(reconcile.Emit); is {
			e.Report.Seq = 0
			r.report.Ends = append(r.report.Ends, session.ReportToProto(e.Report))
		}
	}
	r.ended[end.ID], r.sent = true, false
}

// send asks each server once, and the leader that it names.
func (r *shutdownReporter) send(ctx context.Context) error {
	var err error = workload.Errorf(workload.Invalid, "no server is known")
	for _, server := range r.config.KnownServers() {
		var leader string
		if leader, err = r.sendTo(ctx, server); leader != "" {
			_, err = r.sendTo(ctx, leader)
		}
		if err == nil {
			return nil
		}
	}
	return err
}

func (r *shutdownReporter) sendTo(ctx context.Context, server string) (leader string, err error) {
	conn, err := r.config.Dial(server)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, shutdownCallTimeout)
	defer cancel()
	answer, err := pb.NewAgentServiceClient(conn).ReportShutdown(ctx, r.report)
	switch {
	case answer.GetRedirect() != nil:
		return answer.GetRedirect().GetLeader(), workload.Errorf(workload.Unavailable, "server %s is not the leader", server)
	case err == nil:
		return "", nil
	case ctx.Err() != nil, workload.KindOf(wire.FromStatus(err)) == workload.NotLeader:
		return "", workload.Errorf(workload.Unavailable, "server %s: %v", server, wire.FromStatus(err))
	}
	return "", wire.FromStatus(err)
}
