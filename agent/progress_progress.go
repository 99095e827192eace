package agent

import (
	"context"
	"reflect"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
	"github.com/sluice-project/sluice/workload/pace"
)

// progressEvery is how often the shims of training runs are asked how far they
// are.
const progressEvery = 2 * time.Second

// progressLoop asks each shim what its workload says of itself and passes on
// what changed: the newest state alone, never a message for every step.
func (a *Agent) progressLoop(ctx context.Context) {
	for range pace.Every(ctx, min(progressEvery, a.config.SampleEvery)) {
		asked := make(chan []reconcile.Run, 1)
		a.call(ctx, func() {
			var runs []reconcile.Run
			for _, id := range a.controller.State.RunIDs() {
				if run := a.controller.State.Runs[id]; run.Kind == workload.Training && run.Phase != reconcile.RunStarting {
					runs = append(runs, run)
				}
			}
			asked <- runs
		})
		var runs []reconcile.Run
		select {
		case runs = <-asked:
		case <-ctx.Done():
			return
		}
		heard := map[reconcile.RunID]*checkpoint.Progress{}
		used := map[reconcile.RunID]*shim.Usage{}
		replicas := map[reconcile.RunID]workload.ReplicaStatus{}
		for _, run := range runs {
			if state, err := a.runner.Status(string(run.ID)); err == nil {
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
		a.call(ctx, func() {
			a.progressed(heard)
			a.reportReplicas(replicas)
			a.usage.recordShimUsage(used, a.controller.State.Runs)
		})
	}
}

// progressed tells the leader what has changed, to each new leader all of it.
func (a *Agent) progressed(heard map[reconcile.RunID]*checkpoint.Progress) {
	if !a.controller.Up() {
		return
	}
	var report pb.Report
	pulling := a.pulling()
	for at, image := range pulling {
		if last, told := a.session.pulling[at]; !told || last != image {
			report.Runs = append(report.Runs, &pb.RunProgress{Job: uint64(at.Job), Attempt: int32(at.Attempt), Image: wire.ImageToProto(image)})
		}
	}
	for at := range a.session.pulling {
		if _, still := pulling[at]; !still { // nothing to say any more
			report.Runs = append(report.Runs, &pb.RunProgress{Job: uint64(at.Job), Attempt: int32(at.Attempt)})
		}
	}
	a.session.pulling = pulling
	told := map[reconcile.RunID]*checkpoint.Progress{}
	for id, p := range heard {
		run, live := a.controller.State.Runs[id]
		if !live {
			continue
		}
		told[id] = p
		if reflect.DeepEqual(a.session.progress[id], p) {
			continue
		}
		job, attempt := run.Attempt()
		report.Runs = append(report.Runs, &pb.RunProgress{Job: uint64(job), Attempt: int32(attempt), Progress: wire.ProgressToProto(p, a.config.Now())})
	}
	a.session.progress = told
	if len(report.Runs) > 0 {
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &report}})
	}
}
