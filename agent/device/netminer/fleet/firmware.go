package fleet

import (
	"cmp"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// firmware is the version and the algorithm under which a machine is listed.
type firmware struct {
	Version   string `json:"version,omitempty"`
	Algorithm string `json:"algorithm,omitempty"`
}

// update takes the values of a new report. Several replies name a version, each in its own
// spelling, and a machine that sleeps or is busy leaves some out. Such a report only fills gaps.
func (w firmware) update(r *parse.Report) firmware {
	if r.Missed || r.Partial || !r.MayHash() {
		return firmware{cmp.Or(w.Version, r.Version), cmp.Or(w.Algorithm, r.Algorithm)}
	}
	return firmware{cmp.Or(r.Version, w.Version), cmp.Or(r.Algorithm, w.Algorithm)}
}

// saveFirmware updates the firmware of a machine after a full reading. The memory holds it too,
// because the next agent may find the machine asleep.
func (f *Fleet) saveFirmware(k *entry, report *parse.Report) {
	f.mu.Lock()
	m, before, named := f.minerFor(k), k.firmware, k.uuid != ""
	f.mu.Unlock()
	if !named {
		return
	}
	if before == (firmware{}) {
		m.Recall(control.FirmwareFact, &before)
	}
	now := before.update(report)
	if now != before {
		m.Remember(control.FirmwareFact, now)
	}
	f.mu.Lock()
	k.firmware = now
	f.mu.Unlock()
}
