package api

import (
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// What a device is ordered to do and what it is seen to do are two things. People are
// told both wherever the two differ, and which watts nobody has measured.

// seen says what a device is seen to do that its use does not say; empty where the two
// agree. Only devices that mine by themselves tell: a GPU's hashrate is that of our own
// miner.
func (f *fleet) seen(d state.Device, s workload.Sample) string {
	works := d.Kind == workload.ASIC && !d.Sim && s.Hashrate > 0 && s.Age == 0
	switch {
	case d.Use.Kind == workload.Offline || d.Use.Kind == workload.Unknown:
		return "" // nobody looks
	case d.Defies.Cause == workload.NoAnswer:
		return "does not answer, may hash on"
	case d.Use.Kind == workload.Mining:
		switch {
		case works && f.foreignPool(s.Pool):
			return "hashes for another pool"
		case d.Kind == workload.ASIC && !d.Sim && s.Hashrate == 0 && s.Age == 0:
			return "does not hash"
		}
	case works:
		text := "still hashes " + strings.Replace(workload.FormatHashrate(s.Hashrate), ".00 ", " ", 1)
		if f.foreignPool(s.Pool) {
			text += " for another pool"
		}
		return text
	case d.Defies.Cause == workload.OthersWork:
		return "is used by others"
	case d.Defies.Cause != "":
		return "still works"
	}
	return ""
}

// foreignPool reports whether a device works for a pool that no Pool document names.
func (f *fleet) foreignPool(pool string) bool {
	if pool == "" {
		return false
	}
	if f.pools == nil {
		f.pools = map[string]bool{}
	}
	own, known := f.pools[pool]
	if !known {
		own = market.OwnPool(f.v.Policy, pool)
		f.pools[pool] = own
	}
	return !own
}

// watts is the draw at the meter by a device's sample. estimated says that nobody measured it.
func (f *fleet) watts(d state.Device, s workload.Sample) (watts int64, estimated bool) {
	hashrate := s.Hashrate
	if s.Age > 0 && hashrate == 0 { // It may have woken since.
		hashrate = -1
	}
	return f.rater.Rate(&d).Observed(s.Watts, hashrate)
}

// defies says why a device works, or may, against orders; nil where it obeys.
func defies(d state.Device) *sluicev1.Defies {
	c := d.Defies.Cause
	switch {
	case c == "":
		return nil
	case c == workload.SleepRefused && d.Use.Kind == workload.Mining: // as it is ordered to
		return &sluicev1.Defies{Cause: string(c), Text: "it ignored the last order to sleep"}
	}
	return &sluicev1.Defies{Cause: string(c), Text: c.Text(), Next: c.Next()}
}

// seenSentence is for the verdict on a device: what it is seen to do, why it cannot be
// made to do otherwise, and what would help.
func seenSentence(g *sluicev1.Gpu) string {
	text := ""
	if g.GetSeen() != "" {
		text = " It " + strings.Replace(g.GetSeen(), ", may ", " and may ", 1)
		if d := g.GetDefies(); d != nil && d.GetCause() != string(workload.NoAnswer) {
			text += ": " + d.GetText()
		}
		text += "."
	}
	if next := g.GetDefies().GetNext(); next != "" {
		text += " To do: " + next + "."
	}
	return text
}
