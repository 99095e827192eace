package rest

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

var queryTime = time.Date(2026, 11, 11, 15, 0, 0, 0, time.UTC) // This is a Wednesday.

func TestAllocationWindows(t *testing.T) {
	for text, want := range map[string]string{
		"window=today": "11-11T00 11-11T15", "window=yesterday": "11-10T00 11-11T00", "window=week": "11-08T00 11-11T15", "window=lastweek": "11-01T00 11-08T00",
		"window=lastmonth": "10-01T00 11-01T00", "window=12h": "11-11T03 11-11T15", "window=7d&aggregate=pod": "11-04T00 11-11T15",
		"window=2026-11-01T00:00:00Z,2026-11-02T00:00:00Z": "11-01T00 11-02T00", "window=1793491200,1793494800&resolution=1m": "11-01T00 11-01T01",
		"": "asks", "window=soon": "asks", "window=7d&aggregate=weather": "asks", "window=7d&step=1m": "asks", "window=7d&idleByNode=true": "asks",
	} {
		v, err := url.ParseQuery(text)
		if err != nil {
			t.Fatal(err)
		}
		got := "asks"
		if q, err := parseAllocationQuery(v, queryTime); err == nil {
			got = q.from.Format("01-02T15") + " " + q.to.Format("01-02T15")
		} else if workload.NextOf(err) == "" {
			t.Errorf("%s: %v says no next step", text, err)
		}
		if got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestAllocationSets(t *testing.T) {
	v, _ := url.ParseQuery("window=2d&step=1d&aggregate=namespace&includeIdle=true")
	q, err := parseAllocationQuery(v, queryTime)
	if err != nil {
		t.Fatal(err)
	}
	row := func(at, use, tenant string, ms, pays, energy int64) *sluicev1.BooksRow {
		return &sluicev1.BooksRow{Keys: map[string]string{"hour": at, "use": use, "tenant": tenant}, DeviceMs: ms * workload.HourMillis, TrainingRevenue: pays * 1_000_000, Energy: energy * 1_000_000}
	}
	rows := []*sluicev1.BooksRow{row("2026-11-09T14:00:00Z", "training", "lab", 9, 9, 9), row("2026-11-09T15:00:00Z", "training", "lab", 1, 3, 1), row("2026-11-10T14:00:00Z", "training", "lab", 1, 3, 1),
		row("2026-11-10T15:00:00Z", "training", "ops", 2, 1, 1), row("2026-11-10T15:00:00Z", "training", "lab", 2, 3, 1), row("2026-11-10T15:00:00Z", "parked", "", 5, 0, 4), row("2026-11-10T15:00:00Z", "mining", "", 5, 0, 4)}
	sets := q.allocationSets(rows)
	if len(sets) != 2 || len(sets[0]) != 1 || len(sets[1]) != 3 {
		t.Fatalf("%+v", sets)
	}
	if a := sets[0]["lab"]; a.GPUHours != 2 || a.TotalCost != 6 || a.Minutes != 1440 || a.Start != "2026-11-09T15:00:00Z" || a.Properties["namespace"] != "lab" {
		t.Errorf("%+v", a)
	}
	if a := sets[1][idleAllocationName]; a.GPUHours != 5 || a.TotalCost != 4 {
		t.Errorf("%+v", a)
	}
	q.share = true
	if sets = q.allocationSets(rows); len(sets[1]) != 2 || sets[1]["lab"].TotalCost != 6 || sets[1]["ops"].TotalCost != 2 {
		t.Errorf("%+v", sets[1])
	}
	if a := sets[1]["lab"]; a.GPUCost != a.TotalCost || a.GPUCount != 2.0/24 {
		t.Errorf("the parts of a cost are not the whole: %+v", a)
	}
	text, err := json.Marshal(sets[1]["lab"])
	if err != nil {
		t.Fatal(err)
	}
	for _, adds := range []string{"cpuCost", "gpuCost", "ramCost", "pvCost", "networkCost", "loadBalancerCost", "sharedCost", "externalCost", "totalCost"} {
		if !strings.Contains(string(text), `"`+adds+`":`) {
			t.Errorf("%s, which clients add up, is not in %s", adds, text)
		}
	}
}

func TestAllocationHasLabelsWhereOpenCostHas(t *testing.T) {
	q, err := parseAllocationQuery(url.Values{"window": {"1d"}, "aggregate": {"namespace,label:user"}}, queryTime)
	if err != nil {
		t.Fatal(err)
	}
	keys := map[string]string{"hour": "2026-11-10T15:00:00Z", "use": "training", "tenant": "lab", "person": "ann"}
	text, err := json.Marshal(q.allocationSets([]*sluicev1.BooksRow{{Keys: keys, DeviceMs: workload.HourMillis}}))
	if want := `"properties":{"labels":{"user":"ann"},"namespace":"lab"`; err != nil || !strings.Contains(string(text), want) {
		t.Errorf("no %s in %s, %v", want, text, err)
	}
}
