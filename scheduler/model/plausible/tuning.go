package plausible

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// These bound the tunings that miners use. Clocks are in MHz.
const (
	minFan          = workload.One / 5
	minCoreClock    = 500
	maxCoreOffset   = 600
	maxMemoryOffset = 5000
)

// checkTunings returns a warning for each unusual setting in the new or edited tunings of a change.
func checkTunings(before, after *config.Set) (warnings []string) {
	for d := range after.OfKind(config.KindDeviceProfile) {
		var former []config.Tuning
		if old, _ := before.Get(d.Key()); old.DeviceProfile != nil {
			former = old.DeviceProfile.Tuning
		}
		for _, t := range d.DeviceProfile.Tuning {
			if slices.ContainsFunc(former, func(old config.Tuning) bool { return reflect.DeepEqual(old, t) }) {
				continue
			}
			for _, doubt := range tuningDoubts(t) {
				warnings = append(warnings, fmt.Sprintf("in %s, %s", d.Key(), doubt))
			}
		}
	}
	return warnings
}

func tuningDoubts(t config.Tuning) (doubts []string) {
	add := func(format string, args ...any) { doubts = append(doubts, fmt.Sprintf(format, args...)) }
	exceeds := func(offset *int64, most int64) bool { return offset != nil && max(*offset, -*offset) > most }
	if t.Fan != nil && *t.Fan > 0 && *t.Fan < minFan {
		add("a fan speed of %s hardly cools a card that mines; 0 %% leaves the fans to the card", workload.ShareInWords(*t.Fan))
	}
	if core := t.Clocks.Core; core != nil && *core > 0 && *core < minCoreClock {
		add("a core clock of %d MHz is far below the usual ones; an offset has its own setting", *core)
	}
	if exceeds(t.Clocks.CoreOffset, maxCoreOffset) {
		add("a core offset of %d MHz is far from the usual ones; a locked clock has its own setting", *t.Clocks.CoreOffset)
	}
	if exceeds(t.Clocks.MemoryOffset, maxMemoryOffset) {
		add("a memory offset of %d MHz is far from the usual ones; a locked clock has its own setting", *t.Clocks.MemoryOffset)
	}
	return doubts
}
