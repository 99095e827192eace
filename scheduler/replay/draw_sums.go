package replay

import (
	"cmp"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// drawKind groups the devices that caps and bans treat alike.
type drawKind struct {
	place
	use  workload.UseKind
	coin workload.CoinName
}

// drawSum is the draw of some devices, in watts.
type drawSum struct{ devices, watts int64 }

type deviceDraw struct {
	drawKind
	watts int64
}

// drawSums adds up what the accounts see devices do.
type drawSums struct {
	byKind   map[drawKind]drawSum
	byDevice map[workload.DeviceID]deviceDraw
	devices  *state.Table[workload.DeviceID, state.Device]
	policy   *config.Set
}

// update reads the accounts of the devices that have changed. A new policy may change them all.
func (sums *drawSums) update(s *state.State) {
	if sums.policy != s.Policy {
		*sums = drawSums{byKind: map[drawKind]drawSum{}, byDevice: map[workload.DeviceID]deviceDraw{}, policy: s.Policy}
	}
	for old, d := range s.Devices.Since(sums.devices) { // The order does not matter for sums.
		id := cmp.Or(d, old).ID
		if draw, counted := sums.byDevice[id]; counted {
			sums.add(draw, -1)
			delete(sums.byDevice, id)
		}
		if doing := s.Book.Open.Of(id); d != nil && doing != nil {
			draw := deviceDraw{drawKind{place{doing.Site, d.Hall, d.Rack}, doing.Use.Kind, doing.Coin}, doing.Watts}
			sums.byDevice[id] = draw
			sums.add(draw, 1)
		}
	}
	sums.devices = s.Devices.Clone()
}

func (sums *drawSums) add(d deviceDraw, count int64) {
	sum := sums.byKind[d.drawKind]
	sums.byKind[d.drawKind] = drawSum{sum.devices + count, sum.watts + count*d.watts}
	if sum.devices+count == 0 {
		delete(sums.byKind, d.drawKind)
	}
}
