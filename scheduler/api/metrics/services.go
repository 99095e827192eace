package metrics

import (
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

var (
	serviceWantedDesc = newDesc("service_wanted_replicas", "Replicas that a service wants.", "tenant", "service")
	serviceReadyDesc  = newDesc("service_ready_replicas", "Replicas of a service that take work.", "tenant", "service")
	serviceLoadDesc   = newDesc("service_load", "Running and waiting requests of a service, or the GPUs that its guest asks for. Absent while unknown.", "tenant", "service")
	serviceEarnsDesc  = newDesc("service_revenue_rate", "The hourly pay of a service's replicas, in units of the currency.", "tenant", "service", "currency")
)

func (m *Metrics) collectServices(gauge gaugeFunc, v *state.View) {
	for _, svc := range v.Services { // Prometheus sorts the series.
		tenant, name, sums := string(svc.Spec.Job.Tenant), svc.Spec.Job.Name, leader.SumsOf(v, svc)
		gauge(serviceWantedDesc, float64(svc.Wanted), tenant, name)
		gauge(serviceReadyDesc, float64(sums.Ready), tenant, name)
		gauge(serviceEarnsDesc, fromMicro(int64(sums.Earns)), tenant, name, v.Policy.Cluster().Currency)
		if demand := leader.DemandOf(v, svc, m.conf.Services); !demand.Partial {
			gauge(serviceLoadDesc, float64(demand.Load), tenant, name)
		}
	}
}
