package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestServiceMetrics(t *testing.T) {
	s := serve(t)
	chat := workload.ServiceSpec{Replicas: workload.Scaling{Min: 2, Max: 2}, Serve: &workload.Serve{Load: []string{"requests"}},
		Job: workload.Spec{Name: "chat", Tenant: "research", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"serve"}}, Value: workload.Value{Bid: 9_000_000}}}
	pods := workload.ServiceSpec{Replicas: workload.Scaling{Min: 1, Max: 2}, Lend: &workload.Lend{To: workload.GuestSlurm},
		Job: workload.Spec{Name: "pods", Tenant: "research", Gang: workload.Gang{GPUs: 4}}}
	s.must(state.Command{Service: &state.ServiceApplied{Spec: chat}})
	s.must(state.Command{Service: &state.ServiceApplied{Spec: pods}})
	s.scale()

	_, body, _ := s.do("GET", "/metrics", identity.Viewer, "")
	for _, line := range []string{
		`sluice_service_wanted_replicas{service="chat",tenant="research"} 2`,
		`sluice_service_ready_replicas{service="chat",tenant="research"} 2`,
		`sluice_service_load{service="chat",tenant="research"} 6`,
		`sluice_service_revenue_rate{currency="USD",service="chat",tenant="research"} 18`,
		`sluice_service_wanted_replicas{service="pods",tenant="research"} 1`,
		`sluice_service_ready_replicas{service="pods",tenant="research"} 0`,
	} {
		if !strings.Contains(body, line+"\n") {
			t.Errorf("got no %s in\n%s", line, body[max(strings.Index(body, "sluice_service_"), 0):])
		}
	}
	if strings.Contains(body, `sluice_service_load{service="pods"`) {
		t.Error("got a load of a silent guest, want none")
	}
}
