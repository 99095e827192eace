package state

import (
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// DevicesDrew tells what devices were measured to draw while they did what they do now.
type DevicesDrew struct {
	Devices []DeviceDrew `json:"devices"`
}

// DeviceDrew is the mean draw of one device at its board. Since is when it took up its use:
// a figure of what it did before is no news. 0 watts: nobody measures it any more.
type DeviceDrew struct {
	Device workload.DeviceID `json:"device"`
	Since  workload.Instant  `json:"since"`
	Watts  int64             `json:"watts"`
}

func (s *State) applyDrew(c DevicesDrew) Result {
	for _, m := range c.Devices {
		if d, there := s.Devices.Get(m.Device); there && d.Since == m.Since && m.Watts >= 0 {
			d.Draw = m.Watts
			s.put(d)
		}
	}
	return Result{}
}

// meter has the accounts go by what a device was measured to draw, and tell where nobody
// measures it. Of simulated devices nothing is measured, nor has to be.
func (s *State) meter(d Device, do *ledger.Doing) {
	switch {
	case s.AtVersion4() || d.Sim || do.Watts == 0 && d.Draw == 0:
	case d.Draw > 0:
		do.Watts = market.MeterWatts(d.Draw, market.PUE(s.Policy, d.Site, d.Hall))
	default:
		do.Estimated = true
	}
}
