package fill

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// peakHold is how long a GPU's highest draw counts at least. Training swings by the second, while each change
// of the figure is an entry of the log, and may start or stop a miner elsewhere.
const peakHold = time.Minute

// Draws holds what caps count for each GPU on which the owner may work, by UUID.
type Draws map[string]peak

type peak struct {
	// watts is 0 until the GPU has been read for a whole hold. Its power limit counts meanwhile.
	watts   workload.BoardWatts
	highest workload.BoardWatts // It covers the present hold.
	since   time.Duration
}

// Add takes a GPU's sample. Negative watts say that it cannot be read.
func (ds Draws) Add(uuid string, use Use, watts workload.BoardWatts, now time.Duration) {
	if !use.MayWork || watts < 0 {
		delete(ds, uuid)
		return
	}
	p, known := ds[uuid]
	p.highest = max(p.highest, watts)
	switch held := now-p.since >= peakHold; {
	case !known:
		p.since = now
	case p.watts > 0 && watts > p.watts, held && (p.watts == 0 || p.highest < p.watts-p.watts/10):
		p = peak{watts: (p.highest + p.highest/50 + 10) / 10 * 10, since: now}
	case held:
		p = peak{watts: p.watts, since: now}
	}
	ds[uuid] = p
}

// Describe returns a GPU as the leader is to see it.
func (ds Draws) Describe(d workload.Device, owner workload.Guest, use Use) workload.Device {
	d.Fill = workload.Fill{Owner: owner, Work: use.Work}
	if !use.MayWork || d.HasInstances() {
		return d
	}
	d.Defies = workload.Defiance{Cause: workload.OthersWork, Watts: ds[d.UUID].watts}
	if _, isPart := workload.PartOf(d.Model); d.Defies.Watts == 0 && !isPart { // The limit of a part is its whole card's.
		d.Defies.Watts = d.PowerLimit
	}
	return d
}
