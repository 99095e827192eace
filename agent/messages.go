package agent

import (
	"runtime"

	"golang.org/x/sys/unix"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// machine is what the node has for its workloads besides devices. One whose GPUs are
// simulated is what such GPUs usually stand in.
func machine(sim bool, devices int) (processors, memory int64) {
	if sim {
		return 12 * int64(devices), 128 << 30 * int64(devices)
	}
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return int64(runtime.NumCPU()), 0
	}
	return int64(runtime.NumCPU()), int64(uint64(info.Totalram) * uint64(info.Unit))
}

// receive handles one message in the loop.
func (a *Agent) receive(s *session, m *pb.ServerMessage) {
	if a.session != s {
		return
	}
	a.flushEvents()
	a.controller.Heard(a.config.Boottime())
	switch body := m.GetBody().(type) {
	case *pb.ServerMessage_Welcome:
		a.welcomed(body.Welcome)
		a.reportWork(s, body.Welcome)
		a.resendFiles()
	case *pb.ServerMessage_Plan:
		a.planned(body.Plan)
	case *pb.ServerMessage_Heartbeat:
		a.acknowledged(s, body.Heartbeat)
	case *pb.ServerMessage_Event:
		a.controller.Taken(body.Event.GetSeq())
	case *pb.ServerMessage_Log:
		a.tail(s, body.Log)
	case *pb.ServerMessage_Visit:
		a.serveExecSession(s, body.Visit)
	}
}

func (a *Agent) welcomed(w *pb.Welcome) {
	if a.controller.Welcomed(w.GetLastSeq(), workload.Instant(w.GetMarketMs()), workload.Instant(w.GetWallMs()), w.GetMarketSpeed(), a.reading()) {
		a.save()
	}
	a.config.Log.Info("session", "server", w.GetServer())
}

func (a *Agent) planned(signed *pb.SignedPlan) {
	plan, err := wire.OpenPlan(a.verifyPlan, a.config.Cluster, a.config.Node, signed)
	if err != nil {
		a.config.Log.Error("plan refused", "error", err)
		return
	}
	known, barred := a.record.Payees.validatePlan(plan)
	a.barSuspects(plan)
	body, signature := a.record.PlanBody, a.record.PlanSignature
	a.record.PlanBody, a.record.PlanSignature = signed.GetBody(), signed.GetSignature()
	effects, ok := a.controller.Planned(plan, a.reading())
	if !ok {
		a.record.PlanBody, a.record.PlanSignature = body, signature
		a.config.Log.Warn("plan refused", "serial", plan.Serial, "obeyed", a.controller.State.Serial, "expires", plan.ExpiresAt)
		return
	}
	if known.Key != a.record.Payees.Key {
		a.config.Log.Info("payout key", "key", known.Key, "before", a.record.Payees.Key)
	}
	a.record.Payees, a.sealed = known, plan.Secrets
	a.applyRestOrders() // first: what is to rest shall not wait for the disk, nor for what is to start
	a.markLimits(plan)
	a.removeTenants(plan)
	a.takeFilesOrder(plan.Files)
	a.syncTransfers()
	a.execute(effects)
	a.reportBarred(barred)
	a.resolvePools()
	a.released(plan)
	a.advanceMaintenance()
}

func (a *Agent) verifyPlan(body, signature []byte) error {
	return a.config.VerifyPlan(body, signature, a.config.Now())
}
