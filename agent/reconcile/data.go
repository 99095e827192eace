package reconcile

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// jobOrders lists the orders of the runs and of the plan, in no order.
func (s *State) jobOrders() (orders []*workload.TrainOrder) {
	for _, run := range s.Runs {
		if run.Train != nil {
			orders = append(orders, run.Train)
		}
	}
	for _, a := range s.Plan.Assignments {
		if a.Train != nil {
			orders = append(orders, a.Train)
		}
	}
	return orders
}

// InputsInUse returns the inputs of the jobs that run here, or are about to. The node must have a plan.
func (s *State) InputsInUse() map[workload.InputKey]bool {
	used := map[workload.InputKey]bool{}
	for _, order := range s.jobOrders() {
		for _, in := range order.Inputs {
			used[in.Key()] = true
		}
	}
	return used
}

// MayCopy reports whether no attempt can write to the files of a copy, or whether the attempt of a running copy still runs
// undisturbed. A stop may leave a file half-written and closed. The node must have a plan.
func (s *State) MayCopy(c workload.CopyOrder) bool {
	if c.Running {
		return slices.ContainsFunc(s.RunIDs(), func(id RunID) bool {
			run := s.Runs[id]
			return run.Train != nil && run.Train.Job == c.Job && run.Train.Attempt == c.Attempt && run.Phase != RunStopping
		})
	}
	return c.Kind == workload.CopyCheckpoint || !slices.ContainsFunc(s.jobOrders(), func(t *workload.TrainOrder) bool { return t.Job == c.Job })
}
