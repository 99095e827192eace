package scheduler

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/desk"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/orders"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// agents implements AgentService.
type agents struct {
	sluicev1.UnimplementedAgentServiceServer
	s *Server
}

// Session is one agent's conversation with the leader.
func (a *agents) Session(stream sluicev1.AgentService_SessionServer) error {
	return wire.ToStatus(a.s.serveAgent(stream))
}

func (s *Server) serveAgent(stream sluicev1.AgentService_SessionServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	hello := first.GetHello()
	if hello == nil {
		return workload.Errorf(workload.Invalid, "a session begins with Hello")
	}
	if err := identity.MaySpeakFor(identity.CallerFrom(stream.Context()), identity.Agent, hello.Node); err != nil {
		return err
	}
	if elsewhere, here := s.awaitLeader(stream.Context()); !here {
		return stream.Send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Redirect{Redirect: &sluicev1.Redirect{Leader: elsewhere}}})
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	ses := &session{node: workload.NodeID(hello.Node), instance: hello.Instance, sealTo: hello.SealingKey, attends: hello.Attends, cancel: cancel,
		out: make(chan *sluicev1.ServerMessage, 64), readers: map[uint64]func(*sluicev1.LogChunk){}}
	if err := s.hub.join(ses); err != nil {
		return err
	}
	defer s.hub.leave(ses)

	cmd, err := registration(hello)
	if err != nil {
		return err
	}
	told := s.machine.View()
	cmd.Devices = told.Tellable(cmd.Devices)
	if !told.AtVersion4() {
		cmd.Paces = hello.PacesJobs
		cmd.Machine = workload.Machine{Processors: int(max(hello.Processors, 0)), Memory: max(hello.Memory, 0)}
	}
	select {
	case s.entry <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	_, _, err = s.Propose(ctx, state.Command{Actor: "node/" + hello.Node, Node: cmd})
	<-s.entry
	if err != nil {
		return err
	}
	v := s.machine.View()
	ses.send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Welcome{Welcome: &sluicev1.Welcome{
		Server: s.conf.ID, MarketMs: int64(s.clock.Now()), MarketSpeed: s.clock.Speed(), LastSeq: v.Nodes.At(ses.node).LastSeq, WallMs: int64(Wall()), SpreadMs: orders.Spread(v.Nodes.Len()).Milliseconds()}}})
	s.sendPlan(ses, v, s.now(v), true)

	received := make(chan error, 1)
	go func() { received <- s.receive(ctx, stream, ses) }()
	for {
		select {
		case m := <-ses.out:
			if err := stream.Send(m); err != nil {
				return err
			}
		case err := <-received:
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// leaderWait is how long an agent is held at least while no server leads: longer than
// an election, so that a fleet need not come back again and again during one.
const leaderWait = 2 * time.Second

// awaitLeader waits a moment until some server leads and returns where another one
// does, if any, or that this one does. A leader counts only once it was heard after
// the agent came: agents come because they lost it, and this server hears of that an
// election later. One that was elected but has not taken up its duties yet would send
// its agents to itself.
func (s *Server) awaitLeader(ctx context.Context) (elsewhere string, here bool) {
	came, pause := time.Now(), firstLook
	late := time.NewTimer(max(leaderWait, 5*s.conf.Timers.Election))
	defer late.Stop()
	for !s.leads() {
		leader, changed := s.replica.LeaderChanged()
		if leader.ID != "" && leader.ID != s.conf.ID && s.replica.LastContact().After(came) {
			return s.leaderGRPC(), false
		}
		select {
		case <-ctx.Done():
			return "", false
		case <-late.C:
			return "", false
		case <-changed:
			pause = firstLook
		case <-time.After(pause):
			pause = min(2*pause, lastLook)
		}
	}
	return "", true
}

// A held agent looks for the leader now and then, ever more seldom: ten thousand
// may be held at once.
const (
	firstLook = 10 * time.Millisecond
	lastLook  = 250 * time.Millisecond
)

func registration(h *sluicev1.Hello) (*state.NodeRegistered, error) {
	cmd := &state.NodeRegistered{Node: workload.NodeID(h.Node), Site: workload.SiteName(h.Site), Hall: workload.HallName(h.Hall),
		Rack: workload.RackName(h.Rack), Boot: workload.BootID(h.BootId), Instance: h.Instance, Version: h.Version, Address: h.Address, Sim: h.Sim}
	if len(h.Devices) > 4096 {
		return nil, workload.Errorf(workload.Exhausted, "a node may report at most 4096 devices")
	}
	for _, d := range h.Devices {
		cmd.Devices = append(cmd.Devices, wire.DeviceFromProto(d))
	}
	for _, r := range h.Running {
		run := state.Running{Epoch: workload.Epoch(r.Epoch), Pid: r.Pid}
		for _, id := range r.Devices {
			run.Devices = append(run.Devices, workload.DeviceID(id))
		}
		cmd.Running = append(cmd.Running, run)
	}
	cmd.Drivers = wire.DriversFromProto(h.Drivers)
	return cmd, nil
}

func (s *Server) receive(ctx context.Context, stream sluicev1.AgentService_SessionServer, ses *session) error {
	for {
		m, err := stream.Recv()
		if err != nil {
			return err
		}
		if !s.hub.touch(ses) {
			return workload.Errorf(workload.Conflict, "node %s has another session", ses.node)
		}
		switch body := m.Body.(type) {
		case *sluicev1.AgentMessage_Heartbeat:
			if w := body.Heartbeat.WallMs; w != 0 {
				ses.hearClock(workload.Instant(w))
			}
			s.hub.sampled(ses.node, body.Heartbeat.Samples)
			s.usage.take(ses.node, body.Heartbeat.Usage)
			if digest := body.Heartbeat.Trusts; len(digest) > 0 {
				ses.hearTrusts(digest)
			}
			// A word of a leader: only while this server is one.
			if orders.Answers(body.Heartbeat.Seq) && s.leads() {
				ses.send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Heartbeat{Heartbeat: &sluicev1.HeartbeatAck{
					Seq: body.Heartbeat.Seq, WallMs: int64(Wall()), MarketMs: int64(s.clock.Now()), Trusts: s.trustsWanted()}}})
			}
		case *sluicev1.AgentMessage_Event:
			s.queue(ctx, ses, s.event(ses.node, body.Event))
		case *sluicev1.AgentMessage_Report:
			s.takeReport(ctx, ses, body.Report)
		case *sluicev1.AgentMessage_Log:
			ses.mu.Lock()
			deliver := ses.readers[body.Log.Id]
			ses.mu.Unlock()
			if deliver != nil {
				deliver(body.Log)
			}
		case *sluicev1.AgentMessage_Hello:
			return workload.Errorf(workload.Invalid, "a session has one Hello")
		}
	}
}

func (s *Server) event(node workload.NodeID, e *sluicev1.WorkloadEvent) state.WorkloadEvent {
	return state.WorkloadEvent{Seq: e.Seq, Kind: state.EventKind(e.Kind), Device: workload.DeviceID(e.Device), Epoch: workload.Epoch(e.Epoch),
		Job: workload.JobID(e.Job), Attempt: int(e.Attempt), Pid: e.Pid, Code: int(e.ExitCode), Saved: e.GetProgress().GetAnswered(), Cause: e.Cause, Note: clip(e.Note),
		Told: s.told(node, e.Progress), Quit: s.quit(e), Used: s.used(e)}
}

// clip bounds a text that a node sends into the log.
func clip(s string) string {
	if len(s) > 512 {
		return s[:512]
	}
	return s
}

// queue lets an event be committed. A session that reports nothing, as most do
// most of the time, has no goroutine for it.
func (s *Server) queue(ctx context.Context, ses *session, e state.WorkloadEvent) {
	ses.mu.Lock()
	defer ses.mu.Unlock()
	if ses.desk.Report(e) {
		go s.proposeEvents(ctx, ses)
	}
}

// proposeEvents commits what a node reports, and acknowledges it only then.
func (s *Server) proposeEvents(ctx context.Context, ses *session) {
	for ctx.Err() == nil {
		ses.mu.Lock()
		events := ses.desk.Uncommitted()
		ses.mu.Unlock()
		if len(events) == 0 {
			return
		}
		before := s.machine.View().Nodes.At(ses.node).LastSeq
		_, _, err := s.Propose(ctx, state.Command{Actor: "node/" + string(ses.node), Events: &state.WorkloadsReported{Node: ses.node, Events: events}})
		if err != nil {
			ses.cancel(err)
			return
		}
		s.metrics.CountWorkloads(before, events)
		ses.send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Event{Event: &sluicev1.EventAck{Seq: events[len(events)-1].Seq}}})
	}
}

// takeReport keeps samples in memory and proposes only what changes a
// device's description.
func (s *Server) takeReport(ctx context.Context, ses *session, r *sluicev1.Report) {
	s.hub.sampled(ses.node, r.Samples)
	s.hub.benchmarked(ses.node, r.Benchmarks)
	s.takeProgress(ses.node, r.Runs)
	if len(r.Devices) == 0 && len(r.Drivers) == 0 && len(r.Benchmarks) == 0 {
		return
	}
	v := s.machine.View()
	measured := s.hub.measured(v, r.Benchmarks)
	devices := make([]workload.Device, len(r.Devices))
	for i, m := range r.Devices {
		devices[i] = wire.DeviceFromProto(m)
	}
	changed := desk.Changed(v, v.Tellable(devices))
	drivers := wire.DriversFromProto(r.Drivers)
	if slices.Equal(drivers, v.Nodes.At(ses.node).Drivers) {
		drivers = nil
	}
	if len(changed) == 0 && drivers == nil && len(measured) == 0 {
		return
	}
	if _, _, err := s.Propose(ctx, state.Command{Actor: "node/" + string(ses.node), Devices: &state.DevicesChanged{Node: ses.node, Devices: changed, Drivers: drivers, Measured: measured}}); err != nil {
		s.log.Warn("a device report was not committed", "node", ses.node, "err", err)
	}
}
