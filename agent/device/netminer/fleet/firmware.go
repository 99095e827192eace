package fleet

import (
	"cmp"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// firmware holds the firmware version and the mining algorithm that the agent reports for a miner.
type firmware struct {
	Version   string `json:"version,omitempty"`
	Algorithm string `json:"algorithm,omitempty"`
}

// mergeReport returns w with the version and algorithm of a new report. A sleeping or busy miner omits some
// replies, and each reply spells the version differently, so its report only fills empty fields.
func (w firmware) mergeReport(r *parse.Report) firmware {
	if r.Missed || r.Partial || !r.MayHash() {
		return firmware{cmp.Or(w.Version, r.Version), cmp.Or(w.Algorithm, r.Algorithm)}
	}
	return firmware{cmp.Or(r.Version, w.Version), cmp.Or(r.Algorithm, w.Algorithm)}
}

// saveFirmware updates a miner's firmware version and algorithm after a full reading. It also saves them to
// disk, because a restarted agent may find the miner asleep, when it may not report them.
func (f *Fleet) saveFirmware(k *minerEntry, report *parse.Report) {
	f.mu.Lock()
	m, before, named := f.minerFor(k), k.firmware, k.uuid != ""
	f.mu.Unlock()
	if !named {
		return
	}
	if before == (firmware{}) {
		m.Recall(control.FirmwareFact, &before)
	}
	now := before.mergeReport(report)
	if now != before {
		m.Remember(control.FirmwareFact, now)
	}
	f.mu.Lock()
	k.firmware = now
	f.mu.Unlock()
}
