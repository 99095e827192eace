package api

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/config"
)

// told is a core that says something else of the policy store.
type told struct {
	*fake
	text string
}

func (c told) PolicyState() (string, time.Duration, []config.Issue) { return c.text, 0, nil }

// A store with a document that cannot be used can be written all the same.
func TestTheStoresGauge(t *testing.T) {
	f, _ := working(t)
	for text, want := range map[string]string{"ok": "1", "ok, but Site/x is invalid": "1", "read policy: etcd did not answer": "0"} {
		w := httptest.NewRecorder()
		core := f.core()
		core.Policies = told{f, text}
		newMetrics(core, metrics.Config{}).Handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		if !strings.Contains(w.Body.String(), "sluice_policy_store_ok "+want+"\n") {
			t.Errorf("%q is not shown as %s", text, want)
		}
	}
}
