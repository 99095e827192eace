package jobcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/place"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
	"github.com/sluice-project/sluice/workload"
)

// phaseSynonyms holds the words that the dashboard, Slurm and Kubernetes have for a job's phases.
var phaseSynonyms = map[string]workload.Phase{
	"running": workload.Active, "pending": workload.Queued, "canceled": workload.Cancelled,
	"completed": workload.Succeeded, "done": workload.Succeeded,
}

// canonicalPhases returns the phases in the words of the API. The server refuses an unknown one.
func canonicalPhases(words []string) []string {
	var phases []string
	for _, word := range words {
		word = strings.ToLower(word)
		if phase, known := phaseSynonyms[word]; known {
			word = string(phase)
		}
		phases = append(phases, word)
	}
	return phases
}

// jobsIn returns the jobs that hold a device in a place, and the finished jobs that ended there.
func jobsIn(ctx context.Context, c *client.Client, where config.Scope, jobs []*sluicev1.Job) ([]*sluicev1.Job, error) {
	if where == (config.Scope{}) {
		return jobs, nil
	}
	fleet := place.NewFleet(c)
	devices, err := fleet.Devices(ctx)
	if err != nil {
		return nil, err
	}
	there, holds := map[string]bool{}, map[string]bool{}
	for _, d := range devices {
		if where.Includes(doctor.DeviceScope(d)) {
			there[d.GetId()], holds[d.GetJob()] = true, true
		}
	}
	return place.Filter(ctx, fleet, where, jobs, func(j *sluicev1.Job) bool {
		attempts := j.GetAttempts()
		if len(attempts) == 0 || !workload.Phase(j.GetPhase()).Final() {
			return holds[j.GetId()]
		}
		return slices.ContainsFunc(attempts[len(attempts)-1].GetDevices(), func(id string) bool { return there[id] })
	})
}
