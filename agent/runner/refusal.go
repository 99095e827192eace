package runner

import (
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

const refusalFile = "refusal.json"

// Refusal records what a device has refused to the pilot. It lies in the run's directory.
type Refusal struct {
	Refused workload.Refusal `json:"refused"`
	// Said replaces the last words of the run if it is set.
	Said string `json:"said,omitempty"`
}

// WriteRefusal stores a refusal for the agent, without the secrets of the run.
func WriteRefusal(dir string, spec shim.Spec, r Refusal) error {
	r.Said = workload.OneLine(maskSecrets(workload.OneLine(r.Said, tailBytes), secretValues(spec)), workload.MaxLastOutput/2)
	return shim.WriteJSON(dir, refusalFile, r, false)
}

// ReadRefusal returns the refusal that ended a run, and whether one is stored.
func ReadRefusal(dir string) (r Refusal, ok bool) {
	err := shim.ReadJSON(dir, refusalFile, &r)
	return r, err == nil
}
