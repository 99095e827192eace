package part

import (
	"context"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// Start is a run on its way through the steps of a start. They run beside the loop, one after another.
type Start struct {
	*Meta
	Ctx  context.Context
	Spec runner.Spec
	// Order is a job's order, into which the steps put this node's paths. Local has the rest of its surroundings.
	Order  workload.TrainOrder
	Local  training.Local
	Sealed []byte // These are the job's secrets, as they came with the plan.
	// Equipped says that the miner drives its device itself, such as by a serial port.
	Equipped bool
	// Deferred runs after the last step, or the first that fails.
	Deferred []func()
	Process  runner.Run // The last step sets it.
}

// End is a run on its way through the steps of an end. They run in the loop.
type End struct {
	runner.Ended
	Run    reconcile.Run
	Stored Meta
	GPUs   []Occupancy // They were read after the end.
	// Await is set by a step whose work may block. It runs beside the loop, before the next step.
	Await func()
}
