package api

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// told is a core that says something else of the policy store.
type told struct {
	*fake
	store workload.Condition
}

func (c told) PolicyState() (workload.Condition, time.Duration, []config.Issue) {
	return c.store, 0, nil
}

// A store with a document that cannot be used can be written all the same.
func TestTheStoresGauge(t *testing.T) {
	f, _ := working(t)
	for state, want := range map[workload.ConditionState]string{workload.ConditionOK: "1", workload.ConditionWarning: "1", workload.ConditionFailing: "0"} {
		w := httptest.NewRecorder()
		core := f.core()
		core.Policies = told{f, workload.Condition{State: state}}
		newMetrics(core, metrics.Config{}).Handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		if !strings.Contains(w.Body.String(), "sluice_policy_store_ok "+want+"\n") {
			t.Errorf("%q is not shown as %s", state, want)
		}
	}
}
