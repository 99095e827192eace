package agent

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// lending is the agent's side of its guest. Only the loop uses the fields below lender.
type lending struct {
	lender *guest.Lender // It is nil if the agent names no guest.

	status guest.Status
	driver workload.DriverStatus
	// sent is the newest report, and sentOn the session that has it.
	sent   workload.GuestReport
	sentOn *session
	// withdrawn says that the reconciler keeps all work off the GPUs.
	withdrawn bool
	// slurmRead is as in claim.Live, and claimed says that somebody besides Slurm has a claim.
	slurmRead time.Duration
	claimed   bool
}

// GuestCache returns the folder below an agent's data directory in which the guest's tools keep their files.
func GuestCache(dataDir string) string { return filepath.Join(dataDir, "guest") }

func (a *Agent) openGuest() error {
	if a.config.Guest.Kind == "" {
		return guest.CheckReturned(a.config.DataDir)
	}
	config, err := a.config.Guest.Complete(GuestCache(a.config.DataDir))
	if err != nil {
		return err
	}
	a.lending.lender, err = guest.NewLender(config, guest.Host{
		Dir: a.config.DataDir, Boot: a.boot, Log: a.config.Log,
		GPUs:         func() int { return len(a.gpus()) },
		GPUProcesses: a.gpuProcesses,
		Changed:      func() { a.call(a.ctx, a.reportGuest) },
	})
	return err
}

// watchGuest starts the lender. It follows the adoption of workloads, and precedes the first session.
func (a *Agent) watchGuest(ctx context.Context) {
	lender := a.lending.lender
	if lender == nil {
		return
	}
	if _, lent := a.lendingRun(); lent {
		lender.Adopt()
	}
	a.reportGuest()
	a.wg.Go(func() { lender.Run(ctx) })
}

// steerGuest tells the lender what Sluice wants of the GPUs. It must follow every step of the reconciler.
func (a *Agent) steerGuest() {
	if a.lending.lender == nil {
		return
	}
	isGPU := func(id workload.DeviceID) bool {
		d, known := a.devices.Device(id)
		return !known || d.Kind == workload.GPU // A driver that is silent may have lost sight of a GPU.
	}
	a.lending.lender.SetUse(guest.Use(a.controller.State.GPUUse(a.controller.Now(a.reading()), isGPU)))
}

// gpuProcesses lists the processes on all GPUs. The sample renews the driver's list.
func (a *Agent) gpuProcesses(ctx context.Context) []int {
	var all []int
	for _, d := range a.gpus() {
		if _, err := a.devices.Sample(ctx, d.ID); err == nil {
			pids, _ := a.devices.Processes(ctx, d.ID)
			all = append(all, pids...)
		}
	}
	return all
}

// lendingRun returns the replica that lends this node. All processes on the GPUs belong to it.
func (a *Agent) lendingRun() (reconcile.RunID, bool) {
	if a.lending.lender == nil {
		return "", false
	}
	for id, run := range a.controller.State.Runs { // At most one has the whole node, so order does not matter.
		if lends(run) {
			return id, true
		}
	}
	return "", false
}

// awaitGuest fails unless the guest has left the run's GPUs within the time that a start waits for them. A loan
// waits only for the end of the last loan. adopts says that it takes the GPUs with the guest's work on them.
func (w *worker) awaitGuest() (adopts bool, err error) {
	a := w.agent
	d, _ := a.devices.Device(w.meta.Run.Devices[0])
	if a.lending.lender == nil || d.Kind != workload.GPU {
		return false, nil
	}
	for limit := a.config.Boottime() + a.config.VacateLimit; ; {
		if err := w.checkYield(); err != nil {
			return false, err
		}
		var holder string
		if lends(w.meta.Run) {
			holder, adopts = a.lending.lender.MayLend()
		} else {
			holder = a.lending.lender.Claim()
		}
		if holder == "" {
			return adopts, nil
		}
		if a.config.Boottime() >= limit {
			return false, nodeFault{workload.Errorf(workload.Unavailable, "the GPUs are held by %s", holder)}
		}
		select {
		case <-w.ctx.Done():
			return false, w.ctx.Err()
		case <-time.After(vacateFirst):
		}
	}
}

// compileLoan prepares a replica that lends the node, and records the loan. The replica acts with the
// agent's rights, so nothing of the job's run section reaches it.
func (w *worker) compileLoan(spec *runner.Spec) error {
	a, run := w.agent, w.meta.Run
	lender, to := a.lending.lender, run.Train.Spec.Lending().To
	if lender == nil || lender.Config().Kind != to {
		return nodeFault{workload.Errorf(workload.Denied, "the agent of %s is not configured for guest %s", a.config.Node, to).Hint("start the agent with --guest %s", to)}
	}
	gpus := a.gpus()
	if len(gpus) != len(run.Devices) || !wholeGPUs(gpus) {
		return nodeFault{workload.Errorf(workload.Invalid, "a node can be lent only with all of its GPUs, unsliced; %s has %d", a.config.Node, len(gpus))}
	}
	c := lender.Config()
	spec.Argv = append(workload.LendCommand(), "--guest="+string(to), "--guest-node="+c.Node, "--guest-config="+c.File,
		"--data-dir="+a.config.DataDir, "--grace="+run.StopGrace.String())
	spec.Env, spec.Profile, spec.Signal = []string{"PATH=" + os.Getenv("PATH")}, workload.ProfileOpen, unix.SIGTERM
	w.capPower(run.Train.PowerCap)
	for _, d := range gpus {
		a.tuning.set(w.ctx, d, run.ID, workload.Clocks{})
	}
	if err := lender.Begin(run.StopGrace); err != nil {
		return nodeFault{err}
	}
	return nil
}

func wholeGPUs(gpus []workload.Device) bool {
	return !slices.ContainsFunc(gpus, func(d workload.Device) bool { return isShare(d.UUID) || d.HasInstances() })
}

// abandonLoan ends a loan whose start has failed. If the agent is ending, the replica may live, and the loan stays.
func (w *worker) abandonLoan() {
	if lends(w.meta.Run) && w.agent.lending.lender != nil && w.ctx.Err() == nil {
		w.agent.lending.lender.Abandon()
	}
}

// runEnded handles the end of a run. The end of a loan is reported only after the node is back, because
// the leader then gives the GPUs away.
func (a *Agent) runEnded(end runner.Ended) {
	m, err := decodeMeta(end.Meta)
	if !steers(m.Run) {
		a.updateOthers() // A claim may have ended a miner, which must not start again.
	}
	if err != nil || !lends(m.Run) || a.lending.lender == nil {
		a.diagnoseExit(end)
		return
	}
	how := guest.Overdue
	switch {
	case end.Exit.Code == 0:
		how = guest.Confirmed
	case end.Exit.Code == 128+int(unix.SIGTERM): // The stop came before the replica could heed it.
		how = guest.Interrupted
	case a.controller.State.Runs[m.Run.ID].Phase != reconcile.RunStopping && end.Exit.Cause != shim.CauseLease:
		how = guest.Interrupted
	}
	a.wg.Go(func() {
		a.lending.lender.End(a.ctx, how)
		if a.ctx.Err() != nil {
			return // The next agent will find this exit.
		}
		a.call(a.ctx, func() {
			a.reportGuest()
			a.ended(end)
		})
	})
}

// reportGuest tells the leader what has changed: the demand, and whether the node can be lent.
func (a *Agent) reportGuest() {
	l := &a.lending
	if l.lender.Config().Kind == workload.GuestSlurm {
		l.slurmRead = l.lender.Inspected() // It comes first, so that the status is at least as new.
	}
	l.status = l.lender.Status()
	if l.withdrawn != l.status.GivenBack {
		l.withdrawn = l.status.GivenBack
		a.withdrawGPUs()
	}
	a.steerGuest()
	if (len(a.health.foreign) > 0 || l.claimed) && !l.status.Report.Occupied { // No loan can adopt a stranger's process.
		l.status.Lendable = false
	}
	l.driver = guestDriver(l.driver, l.status, a.gpus())
	a.updateOthers()
	if a.session == nil || !a.controller.Up() {
		return
	}
	a.tellDevices()
	if l.sentOn != a.session || !reflect.DeepEqual(l.sent, l.status.Report) {
		l.sent, l.sentOn = l.status.Report, a.session
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &pb.Report{Guest: wire.GuestToProto(l.sent)}}})
	}
}

// withdrawGPUs tells the reconciler whether a person has given the GPUs to the guest.
func (a *Agent) withdrawGPUs() {
	var e reconcile.GivenBack
	if a.lending.withdrawn {
		for _, d := range a.gpus() {
			e.Devices = append(e.Devices, d.ID)
		}
	}
	a.apply(e)
}

// guestDriver describes the guest as a driver, whose devices are the GPUs that the node can lend now.
// The first text of a failure stays, because each change becomes an entry of the log.
func guestDriver(before workload.DriverStatus, s guest.Status, gpus []workload.Device) workload.DriverStatus {
	d := workload.DriverStatus{Driver: string(s.Report.Guest), State: workload.DriverOK, Text: s.Unavailable}
	switch {
	case s.Fault != nil && before.Next == workload.NextOf(s.Fault) && before.State == workload.DriverFailed:
		return before
	case s.Fault != nil:
		d.State, d.Text, d.Next = workload.DriverFailed, s.Fault.Error(), workload.NextOf(s.Fault)
	case !wholeGPUs(gpus):
		d.Text = "the node's GPUs are divided"
	case s.Lendable:
		d.Devices = len(gpus)
	}
	return d
}
