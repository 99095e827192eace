package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestBillsDropTheLoadThatNoRatchetReaches(t *testing.T) {
	newYear := func(year int) workload.Instant {
		return workload.InstantOf(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC))
	}
	s := state.New()
	s.Apply(1, state.Command{At: newYear(2026), Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	site := config.Document{Kind: config.KindSite, Name: "s", Site: &config.Site{Zone: "UTC"}}
	s.Apply(2, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(site)}})
	load := ledger.Load{Interval: workload.HourMillis, From: newYear(2020), Until: newYear(2026)}
	for year := 2020; year < 2026; year++ {
		load.Steps = append(load.Steps, ledger.LoadStep{At: newYear(year), Milliwatts: int64(year)})
	}
	s.Book.SetLoad("s", load)
	c, _ := Bills(s.View(), s.At, nil)
	s.Apply(3, c)
	if got := s.LoadOf("s").Steps; len(got) != 3 || got[0].At != newYear(2023) {
		t.Errorf("got %v, want the steps of 2023 to 2025", got)
	}
}
