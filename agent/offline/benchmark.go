package offline

import (
	"os"

	"github.com/sluice-project/sluice/agent/device/rate"
	"github.com/sluice-project/sluice/agent/parts/miners"
	"github.com/sluice-project/sluice/agent/store"
)

// KeepMeasured enters a figure among those of an agent that does not run now.
// Conflict: an agent does; it measures by itself.
func KeepMeasured(dir string, e rate.Estimate) error {
	if _, err := os.Stat(dir); err != nil || e.Now.Shares == 0 {
		return nil // No agent was ever here, or no shares were counted.
	}
	st, err := store.Open(dir)
	if err != nil {
		return err
	}
	defer st.Close()
	list, err := miners.LoadBenchmarks(dir)
	if err != nil {
		return err
	}
	kept := []*rate.Estimate{&e}
	for _, o := range list {
		if o.Key == e.Key && o.Now.Weight >= e.Now.Weight {
			return nil // the agent knows it better
		}
		if o.Key != e.Key {
			kept = append(kept, o)
		}
	}
	return miners.SaveBenchmarks(dir, kept)
}
