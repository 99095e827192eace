package scenario

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/sluice-project/sluice/scheduler/history"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// record is what a cluster's history tells of its hall.
type record struct {
	last   *state.State
	begins workload.Instant                // when it first had devices and a policy
	quotes map[string][]market.Observation // each from the instant at which it counted
	jobs   map[workload.JobID]*state.Job
}

// readHistory applies the history in a server's data folder, or in the folder itself.
func readHistory(dir string) (*record, error) {
	for _, below := range []string{"history", "server/history"} {
		if info, err := os.Stat(filepath.Join(dir, below)); err == nil && info.IsDir() {
			dir = filepath.Join(dir, below)
			break
		}
	}
	r := &record{last: state.New(), quotes: map[string][]market.Observation{}, jobs: map[workload.JobID]*state.Job{}}
	s := r.last
	var kept int // jobs that ended since they were last copied: the state forgets old ones
	err := history.Each(dir, func(e history.Entry) error {
		c, err := state.Decode(e.Command)
		if err != nil {
			return err
		}
		before := len(s.Finished)
		s.Apply(e.Index, c)
		if r.begins == 0 && s.Devices.Len() > 0 && s.Policy.Len() > 0 {
			r.begins = s.At
		}
		if c.Quotes != nil {
			for _, o := range c.Quotes.Observations {
				if q, taken := s.Quotes[o.Feed]; taken {
					q.At = s.At
					r.quotes[o.Feed] = append(r.quotes[o.Feed], q.Observation)
				}
			}
		}
		if kept += max(len(s.Finished)-before, 0); kept >= state.FinishedKept/4 {
			maps.Insert(r.jobs, s.Jobs.Refs())
			kept = 0
		}
		return nil
	})
	if workload.KindOf(err) == workload.NotFound {
		return nil, workload.Errorf(workload.Invalid, "--history: %w", err).Hint("name the data folder of a server, or a copy of its folder history")
	}
	if err == nil && r.begins == 0 {
		err = workload.Errorf(workload.Invalid, "--history: the cluster of %s has had no device", dir)
	}
	maps.Insert(r.jobs, s.Jobs.Refs())
	return r, err
}

func (r *record) jobIDs() []workload.JobID { return slices.Sorted(maps.Keys(r.jobs)) }

// net is what the cluster's own accounts hold of some hours.
func (r *record) net(from, until workload.Instant) (net workload.Money) {
	for _, h := range r.last.Book.Hours {
		if h.At >= from && h.At < until {
			net += ledger.Total(h).Net()
		}
	}
	return net
}
