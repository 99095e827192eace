package workload

import (
	"fmt"
	"strconv"
	"time"
)

// Group limits how many of several jobs run at once, such as the indices of an array. The others wait
// until one ends.
type Group struct {
	First    string `json:"first,omitempty"`    // First is the id of the first job; empty means this one.
	Parallel int    `json:"parallel,omitempty"` // Parallel is the limit; 0 means none.
}

// These values of Spec.Unmet say what happens to a job whose dependency can no longer be met.
const (
	UnmetCancel = "cancel" // The job is cancelled. This is the default.
	UnmetWait   = "wait"   // The job waits until a person changes or cancels it.
)

// MaxDelay bounds After.Delay.
const MaxDelay = 366 * 24 * time.Hour

// orderProblems checks what a spec says about other jobs beyond After.Job and After.On.
func (s Spec) orderProblems(bad func(path, format string, args ...any)) {
	for i, a := range s.After {
		switch {
		case a.Delay < 0 || a.Delay > MaxDelay:
			bad(fmt.Sprintf("after[%d].delay", i), "must be between 0 and a year")
		case a.Delay > 0 && a.On != OnStart:
			bad(fmt.Sprintf("after[%d].delay", i), "counts from a start: write on: start")
		}
	}
	switch s.Unmet {
	case "", UnmetCancel, UnmetWait:
	default:
		bad("unmet", "%q is not one of cancel, wait", s.Unmet)
	}
	if g := s.Group; g != nil {
		if n, err := strconv.ParseUint(g.First, 10, 63); g.First != "" && (err != nil || n == 0) {
			bad("group.first", "%q is no job's number", g.First)
		}
		if g.Parallel < 0 {
			bad("group.parallel", "must not be negative; 0 is all at once")
		}
	}
}
