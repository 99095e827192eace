// Package progress reports the steps, usage and readiness of jobs.
package progress

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
	"github.com/sluice-project/sluice/workload/pace"
)

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Leader part.Leader
	Files  interface {
		Pulls() map[workload.AttemptID]workload.ImageProgress
	}
	Occupancy interface {
		Loan() (reconcile.RunID, workload.ReplicaStatus, bool)
	}
}

// Reporter passes on what the shims say.
type Reporter struct {
	*part.Node
	Needs

	Usage    Usage
	reported part.PerSession[reported]
}

// New returns the part without its Needs.
func New(node *part.Node) *Reporter { return &Reporter{Node: node} }

// reported is what a session's server has heard.
type reported struct {
	progress map[reconcile.RunID]*checkpoint.Progress
	replicas map[reconcile.RunID]workload.ReplicaStatus
	pulling  map[workload.AttemptID]workload.ImageProgress
}

// progressEvery is how often the shims of training runs are asked how far they
// are.
const progressEvery = 2 * time.Second

// Run asks each shim what its workload says of itself and passes on
// what changed: the newest state alone, never a message for every step.
func (pr *Reporter) Run(ctx context.Context) {
	for range pace.Every(ctx, min(progressEvery, pr.SampleEvery)) {
		runs, ok := part.Read(ctx, pr.Loop, func() (runs []reconcile.Run) {
			for _, id := range pr.State().RunIDs() {
				if run := pr.State().Runs[id]; run.Kind == workload.Training && run.Phase != reconcile.RunStarting {
					runs = append(runs, run)
				}
			}
			return runs
		})
		if !ok {
			return
		}
		heard := map[reconcile.RunID]*checkpoint.Progress{}
		used := map[reconcile.RunID]*shim.Usage{}
		replicas := map[reconcile.RunID]workload.ReplicaStatus{}
		for _, run := range runs {
			if state, err := pr.Runner.Status(string(run.ID)); err == nil {
				if state.Progress != nil {
					heard[run.ID] = state.Progress
				}
				if state.Usage != nil {
					used[run.ID] = state.Usage
				}
				if state.Replica != nil {
					replicas[run.ID] = *state.Replica
				}
			}
		}
		pr.Call(ctx, func() {
			pr.progressed(heard)
			pr.reportReplicas(replicas)
			pr.Usage.recordShimUsage(used, pr.State().Runs)
		})
	}
}

// progressed tells the leader what has changed, to each new leader all of it.
func (pr *Reporter) progressed(heard map[reconcile.RunID]*checkpoint.Progress) {
	if !pr.Leader.Up() {
		return
	}
	var report pb.Report
	known := pr.reported.Of(pr.Leader.Session())
	pulling := pr.Files.Pulls()
	for at, image := range pulling {
		if last, told := known.pulling[at]; !told || last != image {
			report.Runs = append(report.Runs, &pb.RunProgress{Job: uint64(at.Job), Attempt: int32(at.Attempt), Image: wire.ImageToProto(image)})
		}
	}
	for at := range known.pulling {
		if _, still := pulling[at]; !still { // nothing to say any more
			report.Runs = append(report.Runs, &pb.RunProgress{Job: uint64(at.Job), Attempt: int32(at.Attempt)})
		}
	}
	known.pulling = pulling
	told := map[reconcile.RunID]*checkpoint.Progress{}
	for id, p := range heard {
		run, live := pr.State().Runs[id]
		if !live {
			continue
		}
		told[id] = p
		if reflect.DeepEqual(known.progress[id], p) {
			continue
		}
		job, attempt := run.Attempt()
		report.Runs = append(report.Runs, &pb.RunProgress{Job: uint64(job), Attempt: int32(attempt), Progress: wire.ProgressToProto(p, pr.Now())})
	}
	known.progress = told
	if len(report.Runs) > 0 {
		pr.Leader.Report(&report)
	}
}

// reportReplicas sends the readiness and load that have changed. A new leader gets all of them.
func (pr *Reporter) reportReplicas(now map[reconcile.RunID]workload.ReplicaStatus) {
	if !pr.Leader.Up() {
		return
	}
	if id, status, lent := pr.Occupancy.Loan(); lent {
		now[id] = status
	}
	var report pb.Report
	known := pr.reported.Of(pr.Leader.Session())
	for _, id := range slices.Sorted(maps.Keys(now)) {
		run, live := pr.State().Runs[id]
		before, sent := known.replicas[id]
		if !live || (sent && before == now[id]) {
			continue
		}
		job, attempt := run.Attempt()
		report.Replicas = append(report.Replicas, wire.ReplicaToProto(workload.AttemptID{Job: job, Attempt: attempt}, now[id]))
	}
	known.replicas = now
	if len(report.Replicas) > 0 {
		pr.Leader.Report(&report)
	}
}
