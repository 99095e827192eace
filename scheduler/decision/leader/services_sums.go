package leader

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// ServiceSums adds up a service's replicas.
type ServiceSums struct {
	Ready int
	Earns workload.Rate // The replicas pay this for the devices that work for them.
}

// SumsOf adds up the present replicas of a service.
func SumsOf(v *state.View, svc state.Service) (sums ServiceSums) {
	for _, j := range v.Replicas(svc) {
		if v.Ready(j) {
			sums.Ready++
		}
		a, _ := j.Current()
		for _, id := range a.Devices {
			if d := v.Devices.At(id); d.Use.Kind == workload.Training && d.Use.Job == j.ID {
				sums.Earns += d.Work.Rate
			}
		}
	}
	return sums
}
