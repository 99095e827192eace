package fill

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// Grace is how long a miner may take to leave a filled GPU. A container runtime drops a hook after 2 s.
	Grace = 500 * time.Millisecond
	// maxText bounds an owner's words, which enter the log.
	maxText = 200
)

// View is what an agent knows of its node's owner. It is a value, and the zero Allocation is an unknown one.
type View struct {
	Owner      workload.Guest
	GPUs       []GPU
	Allocation Allocation
	// vacated says that the node takes no work, and had none when its allocation was last known.
	vacated bool
}

// Use says why a GPU must not mine. The zero value is a free GPU.
type Use struct {
	Why string
	// Work names the pods or jobs that have the GPU, and MayWork says that some may have it.
	Work    string
	MayWork bool
	// Lingers says that the GPU stays free for a while afterwards, as the next job or a health check may follow.
	Lingers bool
}

// With returns the view after a report.
func (v View) With(a Allocation) View {
	if a.Err != nil {
		a.Work, a.Gres, a.Capacity = v.Allocation.Work, v.Allocation.Gres, max(a.Capacity, v.Allocation.Capacity)
	}
	takesNoWork := a.Closed != "" || (a.Starting && len(v.GPUs) == 0)
	v.vacated = takesNoWork && len(a.Work) == 0 && (a.Err == nil || v.vacated)
	v.Allocation = a
	return v
}

// Layout returns the names of the node's GPUs.
func (v View) Layout() Layout { return Layout{GPUs: v.GPUs, Gres: v.Allocation.Gres} }

var errNoReport = errors.New("it has not answered")

// unknown says why the allocation is not known, or returns nil.
func (v View) unknown(now time.Time) error {
	if v.Allocation.Err == nil && now.Sub(v.Allocation.Began) > MaxAge {
		return errNoReport
	}
	return v.Allocation.Err
}

// Uses returns an entry for each GPU, by UUID.
func (v View) Uses(now time.Time) map[string]Use {
	rest := v.nodeUse(now)
	names, doubts := map[string][]string{}, map[string]string{}
	for _, w := range slices.SortedFunc(slices.Values(v.Allocation.Work), func(a, b Work) int { return cmp.Compare(a.Name, b.Name) }) {
		work := cmp.Or(workload.OneLine(w.Name, maxText), "unnamed work")
		for _, name := range w.GPUs {
			sure, maybe := v.Layout().Resolve(name)
			for _, uuid := range sure {
				names[uuid] = slices.Compact(append(names[uuid], work))
			}
			for _, uuid := range maybe {
				doubts[uuid] = work
			}
			if len(sure) == 0 && !rest.MayWork {
				rest = Use{Why: fmt.Sprintf("%s, whose GPU %.80q cannot be identified", work, name), MayWork: true, Lingers: true}
			}
		}
	}
	uses := map[string]Use{}
	for _, g := range v.GPUs {
		switch list := names[g.UUID]; {
		case len(list) > 0:
			uses[g.UUID] = Use{Why: firstOf(list), Work: firstOf(list), MayWork: true, Lingers: true}
		case doubts[g.UUID] != "":
			uses[g.UUID] = Use{Why: doubts[g.UUID] + ", which may have it", MayWork: true, Lingers: true}
		default:
			uses[g.UUID] = rest
		}
	}
	return uses
}

func firstOf(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}

// nodeUse returns what keeps miners off the whole node.
func (v View) nodeUse(now time.Time) Use {
	a := v.Allocation
	switch {
	case v.unknown(now) != nil:
		return Use{Why: "an unknown allocation", MayWork: true}
	case a.Closed != "" || a.ReleaseDriver:
		return Use{Why: cmp.Or(workload.OneLine(a.Closed, maxText), "work on the driver"), Lingers: true}
	case a.Fault != nil:
		return Use{Why: workload.OneLine(a.Fault.Error(), maxText)}
	}
	return Use{}
}

// Status describes the filling as one of the node's checks.
func (v View) Status(now time.Time) workload.DriverStatus {
	s := workload.DriverStatus{Driver: workload.CheckFill, State: workload.DriverOK, Text: fmt.Sprintf("%s owns the node", v.Owner)}
	if err := v.fault(now); err != nil {
		s.State, s.Text, s.Next = workload.DriverFailed, err.Error(), workload.NextOf(err)
	} else if why := v.nodeUse(now).Why; why != "" {
		s.Text += ", and nothing mines: " + why
	} else if err := v.warning(); err != nil {
		s.Text, s.Next = s.Text+", but "+err.Error(), workload.NextOf(err)
	}
	return s
}

// Vacancy returns the check that lets the node fall silent without an alarm, or the zero value.
func (v View) Vacancy() workload.DriverStatus {
	if !v.vacated {
		return workload.DriverStatus{}
	}
	return workload.DriverStatus{Driver: workload.CheckVacated, State: workload.DriverOK, Text: "it takes no work on its GPUs, and may reboot or go without an alarm"}
}

func (v View) fault(now time.Time) error {
	a := v.Allocation
	if err := v.unknown(now); err != nil {
		return workload.Errorf(workload.Unavailable, "the allocation of %s is unknown: %w", v.Owner, err).
			Hint("%s", cmp.Or(workload.NextOf(err), "check that scheduler, and the agent's log"))
	}
	if len(v.GPUs) == 0 && a.Capacity > 0 && !a.ReleaseDriver {
		return workload.Errorf(workload.Unavailable, "%s has GPUs on it, and the agent finds none", v.Owner).Hint("run sluice agent check on the node")
	}
	return a.Fault
}

func (v View) warning() error {
	const next = "name Slurm's GPUs in their order with the agent's --fill-slurm-gpus"
	l := v.Layout()
	if l.Gres.Count > 0 && !l.KnowsGres() {
		return workload.Errorf(workload.Invalid, "its %d GPUs do not match the agent's, so any job stops all miners", l.Gres.Count).Hint(next)
	}
	for n := range l.Gres.Count {
		if _, maybe := l.Resolve(fmt.Sprint(GresPrefix, n)); len(maybe) > 0 {
			return workload.Errorf(workload.Invalid, "bus and device files order the GPUs differently, so a job stops further miners").Hint(next)
		}
	}
	return v.Allocation.Warning
}
