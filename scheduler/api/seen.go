package api

import (
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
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
		for d := range f.v.Policy.OfKind(config.KindPool) {
			for _, e := range d.Pool.Endpoints {
				f.pools[hostPort(e)] = true
			}
		}
	}
	return !f.pools[hostPort(pool)]
}

// hostPort leaves scheme and path of a pool's address out.
func hostPort(url string) string {
	if _, rest, ok := strings.Cut(url, "://"); ok {
		url = rest
	}
	url, _, _ = strings.Cut(url, "/")
	return strings.ToLower(url)
}

// watts is the draw at the meter: as measured where it is, else reckoned by what the
// device does, which estimated tells. A simulated device's is modelled throughout.
func (f *fleet) watts(d state.Device, s workload.Sample) (watts int64, estimated bool) {
	pue, profile := f.ratingOf(&d)
	if s.Watts >= 0 {
		return market.MeterWatts(s.Watts, pue), false
	}
	switch booked := f.now[d.ID].Watts; {
	case d.Unstopped():
		return market.WorkingAtMeter(f.v.Policy, d.Device, d.Site, d.Hall), true
	case d.Sim || d.Use.Kind == workload.Offline:
		return booked, false
	case d.Kind == workload.ASIC && s.Hashrate == 0 && s.Age == 0: // seen at rest, whatever it is on its way to
		return market.MeterWatts(market.RestingWatts(profile, d.Kind), pue), true
	case d.Use.Kind != workload.Mining && (s.Hashrate > 0 || d.Defies.Cause != ""):
		board := d.Defies.Watts
		if board == 0 {
			board = market.WorkingWatts(profile, d.Kind, max(s.Hashrate, 0))
		}
		return market.MeterWatts(board, pue), true
	case booked > 0:
		return booked, true // by its profile
	case d.Use.Kind == workload.Mining || d.Use.Kind == workload.Training:
		return market.MeterWatts(market.WorkingWatts(profile, d.Kind, 0), pue), true
	}
	return market.MeterWatts(market.RestingWatts(profile, d.Kind), pue), true
}

// rated are the devices that share a rating.
type rated struct {
	site  workload.SiteName
	hall  workload.HallName
	model workload.ModelName
}

// rating is the policy's part in a device's draw.
type rating struct {
	pue     workload.PPM
	profile *config.DeviceProfile
}

// ratingOf searches the policy once for all like devices, as a pass may cover 100,000.
func (f *fleet) ratingOf(d *state.Device) (workload.PPM, *config.DeviceProfile) {
	k := rated{d.Site, d.Hall, d.Model}
	r, known := f.ratings[k]
	if !known {
		if f.ratings == nil {
			f.ratings = map[rated]rating{}
		}
		r = rating{market.PUE(f.v.Policy, d.Site, d.Hall), f.v.Policy.Profile(d.Model)}
		f.ratings[k] = r
	}
	return r.pue, r.profile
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
