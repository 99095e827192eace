package api

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestAJobOffersWhatItsStatePermits(t *testing.T) {
	n := newNeighbours(t)
	_, answer := n.ask("bob", "POST", "/api/v1/jobs", "{kind: Job, name: steered, gang: {gpus: 1}, run: {command: [x]}}")
	var job struct{ ID string }
	if err := json.Unmarshal([]byte(answer), &job); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ verb, want string }{
		{"hold", "rebid-job release-job cancel-job"},
		{"release", "rebid-job hold-job cancel-job"},
		{"cancel", "requeue-job"},
	} {
		n.ask("bob", "POST", "/api/v1/jobs/"+job.ID+"/"+c.verb, "")
		_, answer := n.ask("bob", "GET", "/api/v1/explain/jobs/"+job.ID, "")
		var x struct {
			Actions []struct {
				Action  string
				Allowed bool
			}
		}
		if err := json.Unmarshal([]byte(answer), &x); err != nil {
			t.Fatal(err)
		}
		var allowed []string
		for _, a := range x.Actions {
			if a.Allowed {
				allowed = append(allowed, a.Action)
			}
		}
		if got := strings.Join(allowed, " "); got != c.want {
			t.Errorf("after %s: got %q, want %q", c.verb, got, c.want)
		}
	}
}
