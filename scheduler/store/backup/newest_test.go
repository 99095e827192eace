package backup

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestNewestNeverGuesses(t *testing.T) {
	now := time.Date(2026, 3, 10, 0, 0, 0, 0, time.UTC)
	const own, other = "aaaaaaaaaaaa", "bbbbbbbbbbbb"
	taken := func(daysAgo int, id string, restored int64) Name {
		return Name{Cluster: "sluice", Taken: now.AddDate(0, 0, -daysAgo), Owner: Owner{id, restored}}
	}
	newest := taken(2, own, 0)
	for _, c := range []struct {
		name, id string
		names    []Name
		refused  workload.Kind
	}{
		{name: "one series", names: []Name{taken(3, own, 0), newest, taken(4, own, 0)}},
		{name: "beside a namesake", id: own, names: []Name{newest, taken(1, other, 0)}},
		{name: "beside an earlier release", id: own, names: []Name{newest, taken(5, "", 0)}},
		{name: "two clusters and no id", names: []Name{newest, taken(1, other, 0)}, refused: workload.Conflict},
		{name: "beside a drill", id: own, names: []Name{newest, taken(1, own, 7)}, refused: workload.Conflict},
		{name: "a wrong clock", id: own, names: []Name{newest, taken(-9, own, 0)}, refused: workload.Conflict},
		{name: "only an earlier release", id: own, names: []Name{taken(1, "", 0)}, refused: workload.Conflict},
		{name: "only a namesake", id: own, names: []Name{taken(1, other, 0)}, refused: workload.NotFound},
		{name: "nothing", refused: workload.NotFound},
	} {
		got, err := Newest(c.names, c.id, now)
		var accepted workload.Kind
		if c.refused == accepted && (err != nil || got != newest) {
			t.Errorf("%s: got %s and %v, want %s", c.name, got, err, newest)
		}
		if c.refused != accepted && (err == nil || workload.KindOf(err) != c.refused) {
			t.Errorf("%s: got %s and %v, want an error of kind %v", c.name, got, err, c.refused)
		}
	}
}
