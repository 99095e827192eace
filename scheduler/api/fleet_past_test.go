package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/workload"
)

// The rows of the picture add up to what every device says by itself.
func TestFleetAddsUp(t *testing.T) {
	f, op := working(t)
	f.submit(4)
	f.work()
	gpus, err := op.ListGpus(t.Context(), &sluicev1.ListGpusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	type sum struct{ devices, watts, revenue, energy int64 }
	want, got := map[string]sum{}, map[string]sum{}
	add := func(to map[string]sum, key string, s sum) {
		was := to[key]
		to[key] = sum{was.devices + s.devices, was.watts + s.watts, was.revenue + s.revenue, was.energy + s.energy}
	}
	for _, g := range gpus.Gpus {
		coin := g.Coin
		if g.Use != "mining" {
			coin = ""
		}
		add(want, g.Node+g.Use+coin, sum{1, g.Watts, g.MoneyPerHour.Revenue, g.MoneyPerHour.Energy})
	}
	m, err := op.GetFleet(t.Context(), &sluicev1.GetFleetRequest{})
	if err != nil || m.Currency != "USD" {
		t.Fatal(m, err)
	}
	for _, r := range m.Rows {
		add(got, r.Node+r.Use+r.Coin, sum{r.Devices, r.Watts, r.Revenue, r.Energy})
		if r.Site != "hall-1" || r.Model != "RTX 3080" || r.Kind != "gpu" || !strings.HasPrefix(r.Example, r.Node+"/") {
			t.Errorf("%v", r)
		}
	}
	if len(want) < 2 || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the rows say %v,\nthe devices %v", got, want)
	}
}

// In every step the picture counts what each device did at the middle of it.
func TestFleetPastCountsWhatDevicesDid(t *testing.T) {
	f, op := working(t)
	for _, change := range []string{`{kind: Override, name: stop, use: park, reason: test}`, `{kind: Override, name: stop, use: park, reason: test, until: 2020-01-01T00:00:00Z}`} {
		f.advance(47 * time.Minute)
		f.apply(change)
		f.work()
	}
	f.advance(33 * time.Minute)
	const key = "hall-1/-/RTX 3080"
	m, err := op.GetFleetPast(t.Context(), &sluicev1.GetFleetPastRequest{Hours: 1, Open: "!" + key})
	if err != nil || len(m.Lanes) != 1 || m.Lanes[0].Open || m.Steps != pastSteps || m.Trainable != 8 {
		t.Fatal(m, err)
	}
	lane := m.Lanes[0]
	if lane.Key != key || lane.Devices != 8 || len(lane.Past) < 2 || len(lane.Uses) < 2 {
		t.Fatalf("%v", lane)
	}
	histories, ids := map[workload.DeviceID][]ledger.Interval{}, f.View().DeviceIDs()
	f.Book(func(b *ledger.Book) {
		for _, id := range ids {
			histories[id] = b.History(id, workload.Instant(m.FromMs))
		}
	})
	for step := range int64(pastSteps) {
		middle := m.FromMs + (2*step+1)*(m.ToMs-m.FromMs)/(2*pastSteps)
		want, watts := map[string]int64{}, int64(0)
		for _, did := range histories {
			for _, iv := range did {
				if int64(iv.From) <= middle && (iv.To == 0 || middle < int64(iv.To)) {
					want[string(iv.Use.Kind)]++
					watts += iv.Watts
				}
			}
		}
		at := len(lane.Past) - 1
		for lane.Past[at].Step > step {
			at--
		}
		for i, u := range lane.Uses {
			if n := lane.Past[at].Devices[i]; n != want[u.Use] {
				t.Fatalf("step %d: %d %s, want %v", step, n, u.Use, want)
			}
		}
		if m.Watts[step] != watts {
			t.Fatalf("step %d: %d W, want %d", step, m.Watts[step], watts)
		}
	}
	open, err := op.GetFleetPast(t.Context(), &sluicev1.GetFleetPastRequest{Hours: 1, Scope: "hall-1/-/-/n01"})
	if err != nil || len(open.Lanes) != 1 || !open.Lanes[0].Open || len(open.Lanes[0].Rows) != 4 || len(open.Lanes[0].Rows[0].Past) < 2 || open.Lanes[0].Rows[0].Id != "n01/0" {
		t.Fatalf("one node: %v, %v", open, err)
	}
	if none, err := op.GetFleetPast(t.Context(), &sluicev1.GetFleetPastRequest{Scope: "elsewhere"}); err != nil || len(none.Lanes) != 0 || none.Trainable != 0 {
		t.Errorf("a place that does not exist: %v, %v", none, err)
	}
	if _, err := op.GetFleetPast(t.Context(), &sluicev1.GetFleetPastRequest{Hours: 25}); kindOf(err) != workload.Invalid {
		t.Errorf("25 hours: %v", err)
	}
}

// hall has racks of so many devices.
func racks(site, hall string, n, devices int) (out []*pastLane) {
	for i := range n {
		k := laneKey{metering.Place{Site: workload.SiteName(site), Hall: workload.HallName(hall), Rack: workload.RackName(fmt.Sprintf("r%03d", i))}, "m"}
		out = append(out, &pastLane{laneKey: k, kind: workload.ASIC, devices: make([]workload.DeviceID, devices)})
	}
	return out
}

func TestWhatHasALaneOfItsOwn(t *testing.T) {
	many := slices.Concat(racks("a", "h1", 100, 50), racks("a", "h2", 450, 50), racks("b", "h1", 1, 50))
	var halls []*pastLane
	for i := range 80 {
		halls = append(halls, racks([]string{"a", "b"}[i%2], fmt.Sprintf("h%02d", i), 2, 10)...)
	}
	gpus := racks("a", "h1", 2, 60)
	gpus[1].kind = workload.GPU
	for _, c := range []struct {
		name    string
		lanes   []*pastLane
		choice  string
		want    string // the first lanes: how many racks each stands for, "+" where its devices are told apart
		total   int
		refused string
	}{
		{name: "a small fleet has every device", lanes: racks("a", "h1", 2, 8), want: "a/h1/r000/m+ a/h1/r001/m+", total: 2},
		{name: "what jobs could use comes first", lanes: gpus, want: "a/h1/r000/m a/h1/r001/m+", total: 2},
		{name: "many racks are halls", lanes: many, want: "a/h1/* a/h2/* b/h1/r000/m+", total: 3},
		{name: "one hall is opened", lanes: many, choice: "a/h1/*", want: "a/h1/r000/m a/h1/r001/m", total: 102},
		{name: "both are too many", lanes: many, choice: "a/h1/*,a/h2/*", want: "a/h1/r000/m", total: 102, refused: "a/h2/*"},
		{name: "many halls are sites", lanes: halls, want: "a/** b/**", total: 2},
		{name: "a site is opened, and a hall in it", lanes: halls, choice: "a/**,a/h00/*", want: "a/h00/r000/m+ a/h00/r001/m+ a/h02/*", total: 42},
		{name: "a hall that is looked at shows its racks", lanes: racks("a", "h1", 100, 50), want: "a/h1/r000/m a/h1/r001/m", total: 100},
		{name: "unless they are too many to draw", lanes: racks("a", "h1", 900, 50), want: "a/h1/*", total: 1},
		{name: "a rack is opened by hand and another closed", lanes: racks("a", "h1", 3, 90), choice: "a/h1/r002/m,!a/h1/r000/m", want: "a/h1/r000/m a/h1/r001/m+ a/h1/r002/m+", total: 3},
		{name: "two thousand devices are the most", lanes: racks("a", "h1", 3, 900), choice: "a/h1/r000/m,a/h1/r001/m,a/h1/r002/m", want: "a/h1/r000/m+ a/h1/r001/m+ a/h1/r002/m", total: 3, refused: "a/h1/r002/m"},
	} {
		shown, refused := chooseLanes(c.lanes, c.choice, false)
		var names []string
		for _, s := range shown {
			name := s.key
			if s.open {
				names = append(names, name+"+")
			} else {
				names = append(names, name)
			}
		}
		if got := strings.Join(names, " "); !strings.HasPrefix(got, c.want) || len(shown) != c.total || strings.Join(refused, " ") != c.refused {
			t.Errorf("%s: %d lanes %.200s, refused %q", c.name, len(shown), got, refused)
		}
	}
}
