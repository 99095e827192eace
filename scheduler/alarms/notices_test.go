package alarms

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A new leader tells what is new, and not once more what the one before has told.
func TestHappenings(t *testing.T) {
	st := state.New()
	job := func(id workload.JobID, ended workload.Instant, phase workload.Phase) {
		st.Jobs.Put(id, state.Job{ID: id, Phase: phase, Ended: ended, ExitCode: 3, Spec: workload.Spec{Name: "train", Tenant: "research"}})
		st.Finished = append(st.Finished, id)
	}
	order := func(text string) {
		docs, err := config.Parse("o.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		st.Policy = config.NewSet(docs...)
	}
	var h happenings
	wall := workload.Instant(2000)
	look := func(want []string, found ...incident.Incident) {
		t.Helper()
		var got []string
		for _, n := range h.look(st.View(), found, 1000, wall) {
			over := ""
			switch {
			case n.Over:
				over = "over "
			case n.By != "":
				over = "by " + n.By + " "
			case n.Again:
				over = "still "
			}
			got = append(got, fmt.Sprintf("%s%s %s", over, n.About, n.Title))
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
	silent := incident.Incident{Key: "not-heard/n1", Kind: incident.NotHeard, What: "n1"}
	capped := incident.Incident{Key: "over-cap/s", Kind: incident.OverCap, What: "s"}
	st.Incidents = []state.Incident{{Key: silent.Key}}
	order("kind: Override\nname: old\nfreeze: true\nreason: known\n")
	job(1, 10, workload.Succeeded)
	look([]string{"critical s: over-cap"}, silent, capped)
	look(nil, silent, capped)
	wall += remindEvery
	look([]string{"still critical s: over-cap"}, silent, capped)
	look(nil, silent, capped)
	capped.Log.Owner = "ann"
	look([]string{"by ann critical s: over-cap"}, silent, capped)
	wall += 2 * remindEvery
	look(nil, silent, capped)
	job(2, 10, workload.Failed) // in the same moment
	job(3, 12, workload.Succeeded)
	order("kind: Override\nname: curtail-hall\nscope: {site: hall}\npower: {to: 1.5MW}\nreason: call 4711\n")
	look([]string{"jobs job 2, train of research, failed with exit code 3", "jobs job 3, train of research, succeeded", "orders hall may draw 1500.0 kW at most",
		"over critical s: over-cap", "over orders decisions are frozen for the cluster"}, silent)
	st.Finished = st.Finished[2:] // old ones are forgotten
	look(nil, silent)
	st.Finished = nil
	look([]string{"over warning n1: not-heard"})
	job(4, 20, workload.Cancelled)
	look([]string{"jobs job 4, train of research, cancelled"})
}
