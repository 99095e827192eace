package reconcile

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
	"github.com/sluice-project/sluice/workload/slurm"
	"github.com/sluice-project/sluice/workload/training"
)

// DefaultSignal asks a workload to save and end.
const DefaultSignal = workload.DefaultSignal

// converge compares what runs with what the plan wants and takes every step
// that may be taken now. It is idempotent: at a fixed point it does nothing.
func (s *step) converge() {
	if s.Plan == nil {
		// A node that never had a plan, or lost it with its disk, has no
		// permission for mining; training is left to its lease.
		s.stopMining("no plan")
		return
	}
	assignments := inOrder(s.Plan.Assignments)

	// 1. Refuse what is too old; take note of the rest.
	granted := make([]workload.Assignment, 0, len(assignments))
	for _, a := range assignments {
		if a.Device.Node() != s.Node {
			continue
		}
		if a.Epoch < s.Epochs[a.Device] {
			s.refuse(a)
			continue
		}
		granted = append(granted, a)
	}
	// 2. Stop what is not wanted.
	if s.Expired(s.now) {
		s.stopMining("the plan has expired")
		return
	}
	s.stopUnwanted(assignments, granted)
	s.shed()
	// 3. Keep, free and start.
	for a := range hostedFirst(s.failedMinersLast(granted)) {
		s.serve(a, granted)
	}
	s.forgetImages(granted)
	s.dismiss()
}

// inOrder lists assignments by their devices, of each the first. Plans come so.
func inOrder(list []workload.Assignment) []workload.Assignment {
	ordered := true
	for i := 1; i < len(list) && ordered; i++ {
		ordered = list[i-1].Device.Less(list[i].Device)
	}
	if ordered {
		return list
	}
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b workload.Assignment) int {
		if a.Device.Less(b.Device) {
			return -1
		}
		return 1
	})
	return slices.CompactFunc(list, func(a, b workload.Assignment) bool { return a.Device == b.Device })
}

// RunIDs is State.RunIDs, sorted once while the runs stay the same.
func (s *step) RunIDs() []RunID {
	same := len(s.ids) == len(s.Runs)
	for i := 0; same && i < len(s.ids); i++ {
		_, same = s.Runs[s.ids[i]]
	}
	if !same {
		s.ids = s.State.RunIDs()
	}
	return s.ids
}

func (s *step) refuse(a workload.Assignment) {
	if s.refused[a.Device] == a.Epoch && a.Epoch != 0 {
		return
	}
	if _, said := s.refused[a.Device]; said && a.Epoch == 0 {
		return
	}
	s.refused[a.Device] = a.Epoch
	var job workload.JobID
	var attempt int
	if a.Train != nil {
		job, attempt = a.Train.Job, a.Train.Attempt
	}
	s.emit(Report{Kind: DidRefuse, Device: a.Device, Epoch: a.Epoch, Job: job, Attempt: attempt,
		Note: fmt.Sprintf("epoch %d is below %d", a.Epoch, s.Epochs[a.Device])})
}

// whyEnds is why a run is stopped whose job will not go on.
const whyEnds = "its job ends"

// stop begins the end of a run, once. A job that was told to save and go on is told again when it
// ends for good meanwhile.
func (s *step) stop(run Run, why string) {
	job, attempt := run.Attempt()
	ends := run.Train != nil && s.Plan != nil && slices.Contains(s.Plan.Ending, workload.AttemptID{Job: job, Attempt: attempt})
	if run.Phase == RunStopping && (!ends || run.Why == whyEnds) {
		return
	}
	signal, grace := DefaultSignal, run.StopGrace
	switch {
	case ends:
		why, grace = whyEnds, slurm.EndGrace(run.Train.Spec, grace)
	case run.Train != nil && run.Train.Spec.Checkpoint.Signal != "":
		signal = run.Train.Spec.Checkpoint.Signal
	}
	if run.Train != nil && run.Train.Spec.Serving() != nil && s.Plan != nil && s.Plan.MaxReplicaGrace > 0 {
		grace = min(grace, s.Plan.MaxReplicaGrace)
	}
	run.Phase, run.Why = RunStopping, why
	s.Runs[run.ID] = run
	s.do(Stop{Run: run.ID, Signal: signal, Grace: grace, Why: why, Urgent: s.isUrgent(run)})
}

// isUrgent reports whether a job stops for heat, a cap or a ban.
func (s *step) isUrgent(run Run) bool {
	if run.Train == nil {
		return false
	}
	tooHot := slices.ContainsFunc(run.Devices, func(d workload.DeviceID) bool { return s.cuts(run, d) })
	return tooHot || (s.Plan != nil && slices.Contains(s.Plan.Urgent, workload.AttemptID{Job: run.Train.Job, Attempt: run.Train.Attempt}))
}

func (s *step) stopMining(why string) {
	for _, id := range s.RunIDs() {
		if run := s.Runs[id]; run.Kind == workload.Mining {
			s.stop(run, why)
		}
	}
}

// stopUnwanted stops each run that some device of it is no longer granted to.
// A device whose assignment was refused keeps what it has: an old order must
// not stop what a newer one started.
func (s *step) stopUnwanted(all, granted []workload.Assignment) {
	allowed, known := byDevice(granted), byDevice(all)
	for _, id := range s.RunIDs() {
		run := s.Runs[id]
		if g, ok := allowed[run.Devices[0]]; ok && run.Mine != nil && granted[g].Control == workload.ControlWatch {
			if run.Phase != RunStopping {
				s.relieve(run, "it is only watched", 0)
			}
			continue
		}
		if run.Kind == workload.Mining && s.Banned(s.now, run.StopGrace) {
			s.stop(run, "a ban window is open")
			continue
		}
		if run.Mine != nil && slices.ContainsFunc(s.Plan.Boards, func(b workload.Board) bool { return b.Concerns(run.Devices[0]) }) {
			if run.Phase != RunStopping {
				s.relieve(run, "its control board changes its slot", 0) // A new name is no reason for a machine to sleep.
			}
			continue
		}
		if run.Kind == workload.Mining && s.hot[run.Devices[0]] {
			s.stop(run, fmt.Sprintf("%s is too hot", run.Devices[0]))
			continue
		}
		// Under a plan of an earlier agent process nothing new is decided: a
		// plan this process was not sent may be older than what runs.
		for i, d := range run.Devices {
			g, ok := allowed[d]
			if !ok {
				if _, ordered := known[d]; !ordered && s.Live {
					s.stop(run, fmt.Sprintf("%s is not in the plan", d))
					break
				}
				continue
			}
			a := granted[g]
			if run.Kind == workload.Mining && a.Barred != "" {
				s.stop(run, a.Barred)
				break
			}
			if a.Epoch < run.Epochs[i] || (a.Epoch == run.Epochs[i] && !a.Hold && s.fits(run, a)) {
				continue
			}
			if run.Kind == workload.Mining && !a.Hold && s.fits(run, a) {
				continue // newer grant of equal work: taken over below
			}
			if run.Kind == workload.Mining && !s.ready(a) {
				continue // until the job can begin
			}
			if run.Kind == workload.Mining && s.changeMiningOrder(run, a) {
				break
			}
			s.stop(run, fmt.Sprintf("%s shall be %s", d, a.Use))
			break
		}
	}
}

// dismiss lets go of what waits for a checkpoint that its job has made elsewhere.
func (s *step) dismiss() {
	for _, id := range s.RunIDs() {
		run := s.Runs[id]
		job, attempt := run.Attempt()
		if run.Phase == RunStopping && !run.Dismissed && slices.Contains(s.Plan.Saved, workload.AttemptID{Job: job, Attempt: attempt}) {
			run.Dismissed = true
			s.Runs[id] = run
			s.do(Dismiss{Run: id})
		}
	}
}

// fits reports whether a run already is what an assignment asks for.
func (s *step) fits(run Run, a workload.Assignment) bool {
	if run.Kind != a.Use.Kind {
		return false
	}
	switch run.Kind {
	case workload.Mining:
		return a.Mine != nil && run.Mine != nil && run.Option == a.Use.Option && mining.SameProcess(*run.Mine, *a.Mine)
	case workload.Training:
		return a.Train != nil && run.Train != nil && run.Train.Job == a.Train.Job && run.Train.Attempt == a.Train.Attempt
	}
	return false
}

// serve brings one granted device closer to its assignment.
func (s *step) serve(a workload.Assignment, granted []workload.Assignment) {
	run, busy := s.runOn(a.Device)
	if s.without(a) {
		return
	}
	if busy {
		if run.Kind == workload.Mining && run.Phase == RunRunning && !a.Hold && run.Epochs[0] < a.Epoch && s.fits(run, a) {
			s.takeOver(run, a)
		} else if run.Kind == workload.Mining && run.Phase == RunRunning && run.Epochs[0] == a.Epoch && a.Mine != nil {
			s.updateDraw(run, a)
			s.updateLease(s.Runs[run.ID], a.Lease)
		}
		if run.Kind == workload.Training && run.Phase == RunRunning && run.Devices[0] == a.Device && s.fits(run, a) && steered(run.Train, a.Train) {
			s.pace(run, a.Train)
		}
		if run.Train != nil && run.Train.Spec.Replica != nil && a.Lease > run.Lease && s.fits(run, a) { // The cluster was upgraded.
			run = s.Runs[run.ID]
			run.Lease = a.Lease
			s.Runs[run.ID] = run
		}
		return
	}
	switch {
	case !s.ready(a):
	case s.cleaning[a.Device] && (a.Mine != nil || a.Train != nil):
	case a.Hold, a.Use.Kind == workload.Parked, a.Use.Kind == "":
		if s.Freed[a.Device] < a.Epoch || (s.Freed[a.Device] == 0 && a.Hold) {
			s.raise(a.Device, a.Epoch)
			s.Freed[a.Device] = a.Epoch
			r := Report{Kind: Freed, Device: a.Device, Epoch: a.Epoch}
			if a.Train != nil {
				r.Job, r.Attempt = a.Train.Job, a.Train.Attempt
			}
			s.emit(r)
		}
	case a.Use.Kind == workload.Mining && a.Mine != nil && s.Others(a.Device) == "":
		s.startMining(a)
	case a.Use.Kind == workload.Training && a.Train != nil:
		s.startTraining(a, granted)
	}
}

// takeOver keeps a miner running under a newer grant of the same work.
func (s *step) takeOver(run Run, a workload.Assignment) {
	s.raise(a.Device, a.Epoch)
	run.Epochs = []workload.Epoch{a.Epoch}
	was := draw(run)
	run.Mine, run.Lease, run.StopGrace = a.Mine, a.Lease, a.StopGrace
	before := run.Deadline
	s.Runs[run.ID] = run
	if s.Heard >= 0 {
		run.Deadline = min(s.Heard+a.Lease, s.leaseLimit(run, s.gaveWayWith(draw(run)-was)))
	}
	s.Runs[run.ID] = run
	s.do(Adopt{Run: run})
	s.do(Extend{Run: run.ID, Deadline: run.Deadline, Epoch: a.Epoch, Exact: run.Deadline < before})
	s.begun(run, Started{Note: workload.KeptRunning})
}

// updateDraw counts a running miner with another draw. The node's share of a cap rests on that figure.
func (s *step) updateDraw(run Run, a workload.Assignment) {
	watts := a.Mine.Draw()
	if watts == 0 || watts == draw(run) || !s.fits(run, a) {
		return
	}
	run.Mine = new(*run.Mine)
	run.Mine.OwnWatts = watts
	s.Runs[run.ID] = run
	s.most = nil
	s.do(Adopt{Run: run})
}

// updateLease gives a running miner the lease of a newer plan. The next extension counts with it.
func (s *step) updateLease(run Run, lease time.Duration) {
	if lease <= 0 || lease == run.Lease || !s.Live || s.Heard < 0 {
		return
	}
	run.Lease = lease
	s.Runs[run.ID] = run
	if run.Deadline > s.Heard+lease {
		s.lease(run, s.Heard+lease, true)
	}
}

// steered reports whether an order differs in what may change while a job runs.
func steered(was, now *workload.TrainOrder) bool {
	sameCaps := was.PowerCap == now.PowerCap && maps.Equal(was.DeviceCaps, now.DeviceCaps)
	return !sameCaps || was.Spec.Limits.Time != now.Spec.Limits.Time || was.Suspended != now.Suspended || was.Paused != now.Paused
}

// pace takes another power limit, time limit or suspension for a job that goes on.
func (s *step) pace(run Run, order *workload.TrainOrder) {
	train := *run.Train
	train.PowerCap, train.Watts = order.PowerCap, order.Watts
	train.DeviceCaps = order.DeviceCaps
	train.Spec.Limits.Time, train.Suspended, train.Paused = order.Spec.Limits.Time, order.Suspended, order.Paused
	run.Train = &train
	s.Runs[run.ID] = run
	s.most = nil
	s.do(Adopt{Run: run})
}

// startMining starts a miner. It may without
// a leader, under an unexpired plan; its lease then counts from now.
func (s *step) startMining(a workload.Assignment) {
	w := s.waitFor(a)
	// A lease ends up to curfewSlack early, and its miner must not start again for that moment.
	banned := s.Banned(s.now, a.StopGrace+2*curfewSlack)
	if s.forbidsMining(a) || s.now.Boot < w.until || banned || a.Lease <= 0 || !s.fitsCap(s.now, a.Mine.Draw(), a.StopGrace) {
		return
	}
	if !s.mayStart(a) {
		return
	}
	from := s.now.Boot
	if s.Live && s.Heard >= 0 {
		from = s.Heard
	}
	run := Run{ID: RunID(fmt.Sprintf("m%d-e%d-s%d", a.Device.Slot(), a.Epoch, s.Starts+1)), Devices: []workload.DeviceID{a.Device},
		Epochs: []workload.Epoch{a.Epoch}, Kind: workload.Mining, Option: a.Use.Option, Mine: a.Mine, Lease: a.Lease, StopGrace: a.StopGrace, Pool: w.at(a.Mine.Pool),
		Address: s.machines[a.Device].Address}
	s.Runs[run.ID] = run
	run.Deadline = min(from+a.Lease, s.leaseLimit(run, s.gaveWayWith(draw(run))))
	if run.Deadline <= s.now.Boot {
		delete(s.Runs, run.ID)
		return
	}
	s.raise(a.Device, a.Epoch)
	s.Starts++
	s.dirty = true
	s.Runs[run.ID] = run
	s.indexRun(run)
	s.do(Start{Run: run})
}

// startTraining starts the one process of a gang on this node, once every
// device of the gang here is granted, not held, and empty.
func (s *step) startTraining(a workload.Assignment, granted []workload.Assignment) {
	if !s.Live || s.Heard < 0 || s.Heard+a.Lease <= s.now.Boot {
		return
	}
	devices := training.OnNode(a.Train.Devices, s.Node)
	if len(devices) == 0 || !slices.Contains(devices, a.Device) {
		return
	}
	run := Run{Devices: devices, Kind: workload.Training, Train: a.Train, Lease: a.Lease, StopGrace: a.StopGrace, Deadline: s.Heard + a.Lease}
	for i, d := range devices {
		g := slices.IndexFunc(granted, func(b workload.Assignment) bool { return b.Device == d })
		if g < 0 || slices.Index(devices, d) != i || s.barred(d) {
			return
		}
		b := granted[g]
		if b.Hold || b.Use.Kind != workload.Training || b.Train == nil || b.Train.Job != a.Train.Job || b.Train.Attempt != a.Train.Attempt || b.Epoch <= s.Ended[d] {
			return
		}
		if _, busy := s.runOn(d); busy {
			return
		}
		run.Epochs = append(run.Epochs, b.Epoch)
	}
	run.Deadline = min(run.Deadline, s.replicaCurfew(run, s.now))
	if run.Deadline <= s.now.Boot {
		return
	}
	forgotten := a.Train.Started || a.Train.Freed && s.Epochs[a.Device] < a.Epoch
	for i, d := range devices {
		s.raise(d, run.Epochs[i])
	}
	if forgotten { // under a disk that is gone: the leader gives the next start a number of its own
		s.emitRun(run, Report{Kind: Stopped, Cause: workload.CauseForgotten})
		s.end(run)
		return
	}
	s.Starts++
	s.dirty = true
	run.StartedAt = s.now.Wall
	run.ID = RunID(fmt.Sprintf("j%d-a%d-s%d", a.Train.Job, a.Train.Attempt, s.Starts))
	s.Runs[run.ID] = run
	s.most = nil
	s.indexRun(run)
	s.do(Start{Run: run})
}
