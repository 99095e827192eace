package api

import (
	"sync"

	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// capacity remembers what the fleet could carry: counting it anew at each submission
// would cost more than the submission. What is old may accept a job that has to wait, and
// never refuses one.
type capacity struct {
	mu      sync.Mutex
	counted *planner.Capacity
	edition state.Edition
	index   uint64
}

// holds refuses a job that could not start if all else stood still.
func (c *capacity) holds(v *state.View, spec workload.Spec) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counted == nil || c.edition != v.Edition() {
		c.count(v)
	}
	err := c.counted.Holds(spec)
	if err != nil && c.index != v.Index {
		c.count(v)
		err = c.counted.Holds(spec)
	}
	if err != nil {
		return err
	}
	return nil
}

// parted puts models in the place of a job's wish for a part, and warns where it gets a whole GPU.
func (c *capacity) parted(v *state.View, spec workload.Spec) (_ workload.Spec, warnings []string) {
	if spec.Gang.Part == (workload.PartWish{}) {
		return spec, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counted == nil || c.index != v.Index { // the job keeps these models for good
		c.count(v)
	}
	spec, found := c.counted.Parted(spec)
	if !found {
		warnings = []string{"gang.part: the fleet has no part that fits, so the job gets a whole GPU and pays for it"}
	}
	return spec, warnings
}

func (c *capacity) count(v *state.View) {
	c.counted, c.edition, c.index = planner.CapacityOf(v, v.Acted()), v.Edition(), v.Index
}
