package planner

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func poolDoc(coin, scheme string) string {
	return fmt.Sprintf("\nkind: Pool\nname: %s\ncoin: %s\nendpoints: [\"stratum+tcp://127.0.0.1:3333\"]\nscheme: %s\nwallet: w-%s\n",
		strings.ToLower(coin), coin, scheme, strings.ToLower(coin))
}

// Where pools are forbidden a device mines what needs none, and else nothing.
func TestABanOnPoolsLeavesMiningAlone(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.run()
	w.wantUses(map[string]int{"KAS": 2})
	w.set("\nkind: Calendar\nname: no-pools\nterritory: DE\nforbids: [pool]\n")
	w.run()
	w.wantUses(map[string]int{"parked": 2})
	w.wantReason("parked", workload.CodeBan)
	w.set(poolDoc("RVN", "SOLO"))
	w.run()
	w.wantUses(map[string]int{"RVN": 2})
	w.settled()
}

const reserveDoc = `
kind: Site
name: north
zone: Europe/Berlin
power: {cap: 10kW, cooling: {pue: 1.0}}
tariff: flat
---
kind: Calendar
name: evening
site: north
reduce: {to: 1kW}
window: {hours: "17:00-21:00", notice: 10m}
credit: 87600 USD/MW-year
`

// The grid calls ten minutes ahead: jobs that save themselves in time start as ever,
// others only as far as the bound carries them, or where they end before it.
func TestASiteStaysReadyForTheGrid(t *testing.T) {
	w := newWorld(t, reserveDoc)
	w.node("n1", "north", "g1", 8)
	saves := func(in, limit time.Duration) func(*workload.Spec) {
		return func(s *workload.Spec) { s.Checkpoint.Grace, s.Limits.Time = in, limit }
	}
	w.set("\nkind: Cluster\nname: default\ncurrency: USD\nmaxGrace: 1h\n")
	quick, short := w.submit("quick", 2, "1", saves(5*time.Minute, 0)), w.submit("short", 2, "1", saves(30*time.Minute, 2*time.Hour))
	slow := []workload.JobID{w.submit("slow", 2, "1", saves(30*time.Minute, 0)), w.submit("slow", 2, "0.9", saves(30*time.Minute, 0))}
	w.run()
	for _, id := range []workload.JobID{quick, short, slow[0]} {
		w.wantJob(id, workload.Active, workload.CodeJob)
	}
	w.wantJob(slow[1], workload.Queued, workload.CodeNotice)
	w.settled()
	// 9 kW of the cap are promised, at 10 USD per MW and hour.
	if got := Promises(w.s.Effective(), "north", w.at); len(got) != 1 || got[0].Watts != 9000 || got[0].Rate != 90_000 || got[0].From != start+4*workload.HourMillis {
		t.Errorf("promised is %+v", got)
	}
}

// While an older server votes nobody acts on what it does not act on.
func TestFieldsWaitForTheOldestServer(t *testing.T) {
	docs, err := config.Parse("x.yaml", []byte(strings.TrimPrefix(reserveDoc+"---"+poorTenant+"---"+peakDoc("5")+"---"+paced+"---"+poolDoc("KAS", "PPLNS"), "\n")))
	if err != nil {
		t.Fatal(err)
	}
	var missing []string
	for _, d := range docs {
		_, keys := d.ForVersion4()
		missing = append(missing, keys...)
	}
	if got := strings.Join(missing, " "); got != "credit window.notice budget demandCharge training.powerSteps" {
		t.Errorf("version 5 misses %s", got)
	}
	set := config.NewSet(docs...)
	if !set.ForVersion4().ForVersion4().Equal(set.ForVersion4()) || set.Tenant("lab").Budget == nil {
		t.Error("the policy itself changed")
	}
}
