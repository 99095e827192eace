package agent

import (
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// usage is what the jobs of this node use. Shims count their processes, also while no
// agent runs; GPUs are watched here.
type usage struct {
	runs    map[reconcile.RunID]workload.Usage
	waiting map[reconcile.RunID]*pb.RunUsage // for the next heartbeat
	watched time.Duration                    // when GPUs were last measured
}

// longestWatch bounds for how long one sample speaks: after a pause nobody knows.
const longestWatch = time.Minute

// watch adds what samples say of the GPUs of jobs since those before.
func (u *usage) watch(fresh []workload.Sample, runs map[reconcile.RunID]reconcile.Run, now time.Duration) {
	span := workload.Instant((now - u.watched).Milliseconds())
	began := u.watched != 0 && now-u.watched <= longestWatch
	u.watched = now
	by := make(map[workload.DeviceID]workload.Sample, len(fresh))
	for _, s := range fresh {
		by[s.Device] = s
	}
	for id, run := range runs { // each alone: order does not matter
		if run.Kind != workload.Training || run.Phase == reconcile.RunStarting {
			continue
		}
		sum := u.runs[id]
		for _, d := range run.Devices {
			s, ok := by[d]
			if !ok {
				continue
			}
			sum.GPUMemory = max(sum.GPUMemory, s.MemoryUsed)
			if began && s.Utilisation >= 0 {
				sum.Watched += span
				sum.Busy += workload.Instant(workload.MulDiv(int64(span), int64(s.Utilisation), 1_000_000, workload.Down))
			}
		}
		u.set(id, sum)
	}
}

func (u *usage) set(id reconcile.RunID, sum workload.Usage) {
	if u.runs == nil {
		u.runs = map[reconcile.RunID]workload.Usage{}
	}
	u.runs[id] = sum
}

// heard takes what shims have counted and has the next heartbeat carry what changed.
func (u *usage) heard(used map[reconcile.RunID]*shim.Usage, runs map[reconcile.RunID]reconcile.Run) {
	if u.waiting == nil {
		u.waiting = map[reconcile.RunID]*pb.RunUsage{}
	}
	for id, s := range used { // each alone: order does not matter
		run, live := runs[id]
		if !live {
			continue
		}
		before := u.runs[id]
		sum := counted(before, *s)
		u.set(id, sum)
		// An idle job changes nothing that a shim counts, and the leader has to hear just that.
		if sum != before || (run.Train != nil && run.Train.Spec.Limits.Idle > 0) {
			job, attempt := run.Attempt()
			u.waiting[id] = &pb.RunUsage{Job: uint64(job), Attempt: int32(attempt), Usage: wire.UsageToProto(sum)}
		}
	}
}

// counted puts what a shim counted beside what was seen of the GPUs.
func counted(sum workload.Usage, s shim.Usage) workload.Usage {
	sum.User, sum.System, sum.Memory, sum.Peak, sum.Peaks, sum.Nodes = workload.Instant(s.UserMs), workload.Instant(s.SystemMs), s.Memory, s.Peak, s.Peak, 1
	return sum
}

// due takes what waits to be sent.
func (u *usage) due() []*pb.RunUsage {
	var out []*pb.RunUsage
	for _, id := range slices.Sorted(maps.Keys(u.waiting)) {
		out = append(out, u.waiting[id])
	}
	clear(u.waiting)
	return out
}

// retell has the next leader told all: it has heard nothing yet.
func (u *usage) retell() {
	for id, sum := range u.runs { // each alone: order does not matter
		sum.Nodes = 0 // differs from whatever is heard next
		u.runs[id] = sum
	}
	clear(u.waiting)
}

// total is what a job's run used in all; nil for other runs, and where its shim is of a
// version that did not count.
func (u *usage) total(id reconcile.RunID, end runner.Ended) *workload.Usage {
	sum := u.runs[id]
	delete(u.runs, id)
	delete(u.waiting, id)
	m, err := decodeMeta(end.Meta)
	if err != nil || m.Run.Train == nil || end.Exit.Usage == nil {
		return nil
	}
	sum = counted(sum, *end.Exit.Usage)
	return &sum
}
