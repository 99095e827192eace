package occupancy

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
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
	sentOn *part.Session
	// withdrawn says that the reconciler keeps all work off the GPUs.
	withdrawn bool
	// slurmRead is as in claim.Live, and claimed says that somebody besides Slurm has a claim.
	slurmRead time.Duration
	claimed   bool
}

// GuestCache returns the folder below an agent's data directory in which the guest's tools keep their files.
func GuestCache(dataDir string) string { return filepath.Join(dataDir, "guest") }

func (oc *Tracker) OpenGuest() error {
	if oc.config.Guest.Kind == "" {
		return guest.CheckReturned(oc.DataDir)
	}
	config, err := oc.config.Guest.Complete(GuestCache(oc.DataDir))
	if err != nil {
		return err
	}
	oc.lending.lender, err = guest.NewLender(config, guest.Host{
		Dir: oc.DataDir, Boot: oc.Boot, Log: oc.Log,
		GPUs:         func() int { return len(oc.GPUs()) },
		GPUProcesses: oc.gpuProcesses,
		Changed:      func() { oc.Call(oc.Context(), oc.reportGuest) },
	})
	return err
}

// WatchGuest starts the lender. It follows the adoption of workloads, and precedes the first session.
func (oc *Tracker) WatchGuest(ctx context.Context) {
	lender := oc.lending.lender
	if lender == nil {
		return
	}
	if _, lent := oc.lendingRun(); lent {
		lender.Adopt()
	}
	oc.reportGuest()
	oc.Go(func() { lender.Run(ctx) })
}

// SteerGuest tells the lender what Sluice wants of the GPUs. It must follow every step of the reconciler.
func (oc *Tracker) SteerGuest() {
	if oc.lending.lender == nil {
		return
	}
	isGPU := func(id workload.DeviceID) bool {
		d, known := oc.Devices.Device(id)
		return !known || d.Kind == workload.GPU // A driver that is silent may have lost sight of a GPU.
	}
	oc.lending.lender.SetUse(guest.Use(oc.State().GPUUse(oc.Clocks(), isGPU)))
}

// gpuProcesses lists the processes on all GPUs, except idle windows.
func (oc *Tracker) gpuProcesses(ctx context.Context) []int {
	var all []int
	for _, d := range oc.GPUs() {
		g, _ := oc.Devices.ReadOccupancy(ctx, d) // A silent driver lists none.
		working := oc.occupants(g).Working
		for _, p := range g.Processes {
			if !p.Graphics || slices.Contains(working, p) { // No name protects a guest's process.
				all = append(all, p.PID)
			}
		}
	}
	return all
}

// lendingRun returns the replica that lends this node. All processes on the GPUs belong to it.
func (oc *Tracker) lendingRun() (reconcile.RunID, bool) {
	if oc.lending.lender == nil {
		return "", false
	}
	for id, run := range oc.State().Runs { // At most one has the whole node, so order does not matter.
		if part.Lends(run) {
			return id, true
		}
	}
	return "", false
}

// awaitGuest fails unless the guest has left the run's GPUs within the time that a start waits for them. A loan
// waits only for the end of the last loan. adopts says that it takes the GPUs with the guest's work on them.
func (oc *Tracker) awaitGuest(s *part.Start) (adopts bool, err error) {
	d, _ := oc.Devices.Device(s.Run.Devices[0])
	if oc.lending.lender == nil || d.Kind != workload.GPU {
		return false, nil
	}
	for limit := oc.Boottime() + oc.config.VacateLimit; ; {
		if err := oc.checkYield(s); err != nil {
			return false, err
		}
		var holder string
		if part.Lends(s.Run) {
			holder, adopts = oc.lending.lender.MayLend()
		} else {
			holder = oc.lending.lender.Claim()
		}
		if holder == "" {
			return adopts, nil
		}
		if oc.Boottime() >= limit {
			return false, part.NodeFault(workload.Errorf(workload.Unavailable, "the GPUs are held by %s", holder))
		}
		select {
		case <-s.Ctx.Done():
			return false, s.Ctx.Err()
		case <-time.After(vacateFirst):
		}
	}
}

// PrepareLoan prepares a replica that lends the node. The replica acts with the
// agent's rights, so nothing of the job's run section reaches it.
func (oc *Tracker) PrepareLoan(s *part.Start) error {
	run := s.Run
	lender, to := oc.lending.lender, run.Train.Spec.Lending().To
	if lender == nil || lender.Config().Kind != to {
		return part.NodeFault(workload.Errorf(workload.Denied, "the agent of %s is not configured for guest %s", oc.Name, to).Hint("start the agent with --guest %s", to))
	}
	gpus := oc.GPUs()
	if len(gpus) != len(run.Devices) || !wholeGPUs(gpus) {
		return part.NodeFault(workload.Errorf(workload.Invalid, "a node can be lent only with all of its GPUs, unsliced; %s has %d", oc.Name, len(gpus)))
	}
	c := lender.Config()
	s.Spec.Argv = append(workload.LendCommand(), "--guest="+string(to), "--guest-node="+c.Node, "--guest-config="+c.File,
		"--data-dir="+oc.DataDir, "--grace="+run.StopGrace.String())
	s.Spec.Env, s.Spec.Profile, s.Spec.Signal = []string{"PATH=" + os.Getenv("PATH")}, workload.ProfileOpen, unix.SIGTERM
	return nil
}

func wholeGPUs(gpus []workload.Device) bool {
	return !slices.ContainsFunc(gpus, func(d workload.Device) bool { return part.IsShare(d.UUID) || d.HasInstances() })
}

// AbandonLoan ends a loan whose start has failed. If the agent is ending, the replica may live, and the loan stays.
func (oc *Tracker) AbandonLoan(s *part.Start) {
	if part.Lends(s.Run) && oc.lending.lender != nil && s.Ctx.Err() == nil {
		oc.lending.lender.Abandon()
	}
}

// ReturnLoan awaits the node's return from its guest, because the leader gives the GPUs away once it learns of the end.
func (oc *Tracker) ReturnLoan(end *part.End) {
	if oc.lending.lender == nil {
		return
	}
	how := guest.Overdue
	switch {
	case end.Exit.Code == 0:
		how = guest.Confirmed
	case end.Exit.Code == 128+int(unix.SIGTERM): // The stop came before the replica could heed it.
		how = guest.Interrupted
	case oc.State().Runs[end.Run.ID].Phase != reconcile.RunStopping && end.Exit.Cause != shim.CauseLease:
		how = guest.Interrupted
	}
	end.Await = func() {
		oc.lending.lender.End(oc.Context(), how)
		oc.Call(oc.Context(), oc.reportGuest)
	}
}

// reportGuest tells the leader what has changed: the demand, and whether the node can be lent.
func (oc *Tracker) reportGuest() {
	l := &oc.lending
	if l.lender.Config().Kind == workload.GuestSlurm {
		l.slurmRead = l.lender.Inspected() // It comes first, so that the status is at least as new.
	}
	l.status = l.lender.Status()
	if l.withdrawn != l.status.GivenBack {
		l.withdrawn = l.status.GivenBack
		oc.withdrawGPUs()
	}
	oc.SteerGuest()
	if (len(oc.foreign) > 0 || l.claimed) && !l.status.Report.Occupied { // No loan can adopt a stranger's process.
		l.status.Lendable = false
	}
	l.driver = guestDriver(l.driver, l.status, oc.GPUs())
	oc.UpdateOthers()
	if oc.Leader.Session() == nil || !oc.Leader.Up() {
		return
	}
	oc.Inventory.Report()
	if l.sentOn != oc.Leader.Session() || !reflect.DeepEqual(l.sent, l.status.Report) {
		l.sent, l.sentOn = l.status.Report, oc.Leader.Session()
		oc.Leader.Report(&pb.Report{Guest: wire.GuestToProto(l.sent)})
	}
}

// wantedWithoutLoan has the miners leave a node with a faulty GPU while the guest's work waits for the healthy ones.
// No loan fits such a node, and it opens once it rests.
func (oc *Tracker) wantedWithoutLoan() reconcile.OtherUse {
	report, plan := oc.lending.status.Report, oc.State().Plan
	if len(report.Waiting) == 0 || plan == nil || plan.Guest == nil || plan.Guest.Grace == 0 { // Only a Service gives a grace.
		return reconcile.OtherUse{}
	}
	usable, faulty := 0, false
	for _, d := range oc.Inventory.List() {
		if d.Kind == workload.GPU && d.Health.Usable() {
			usable++
		}
		faulty = faulty || (d.Kind == workload.GPU && (!d.Health.Usable() || d.Health == workload.OnProbation))
	}
	fits := slices.ContainsFunc(report.Waiting, func(r workload.GuestRequest) bool { return r.GPUs <= usable })
	hasJob := slices.ContainsFunc(plan.Assignments, func(a workload.Assignment) bool { return a.Train != nil })
	if !faulty || !fits || hasJob {
		return reconcile.OtherUse{}
	}
	return reconcile.OtherUse{By: string(report.Guest) + " (its waiting work)"}
}

// withdrawGPUs tells the reconciler whether a person has given the GPUs to the guest.
func (oc *Tracker) withdrawGPUs() {
	var e reconcile.GivenBack
	if oc.lending.withdrawn {
		for _, d := range oc.GPUs() {
			e.Devices = append(e.Devices, d.ID)
		}
	}
	oc.Apply(e)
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

// BeginLoan records a loan.
func (oc *Tracker) BeginLoan(s *part.Start) error {
	if err := oc.lending.lender.Begin(s.Run.StopGrace); err != nil {
		return part.NodeFault(err)
	}
	return nil
}

// ReleaseIdle precedes the stop of a run. Any goroutine may call it.
func (oc *Tracker) ReleaseIdle(run reconcile.Run) {
	if oc.lending.lender != nil && part.Lends(run) {
		oc.lending.lender.ReleaseIdle()
	}
}

// Loan returns the replica that lends this node, and its status.
func (oc *Tracker) Loan() (reconcile.RunID, workload.ReplicaStatus, bool) {
	id, lent := oc.lendingRun()
	return id, oc.lending.status.Replica, lent
}

// GuestStatuses describes the guest or the owner as drivers, if the node has one.
func (oc *Tracker) GuestStatuses() []workload.DriverStatus {
	switch f := &oc.filling; {
	case f.vacancy.Driver != "":
		return []workload.DriverStatus{f.status, f.vacancy}
	case oc.Owner != "":
		return []workload.DriverStatus{f.status}
	case oc.lending.lender != nil:
		return []workload.DriverStatus{oc.lending.driver}
	}
	return nil
}
