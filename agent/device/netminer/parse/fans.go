package parse

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// unplacedFan begins the name of a stopped fan that only the miner's count of fans reveals.
const unplacedFan = "stopped "

// fanNames words the fans that have no number.
var fanNames = map[string]string{"in": "the intake fan", "out": "the exhaust fan"}

// fanFault names the fans that may be why a miner has stopped.
func (r *Report) fanFault() string {
	if r.State != StateIdle && r.State != StateFailed {
		return ""
	}
	return r.stoppedFans()
}

// hashesWithoutFan reports whether a miner hashes on with a stopped fan that its health does not name already.
func (r *Report) hashesWithoutFan() bool {
	driven := func(f Fan) bool { return f.RPM == 0 && f.Percent > 0 }
	return r.State == StateMining && !slices.ContainsFunc(r.Fans, driven) && r.stoppedFans() != ""
}

// slowestFan returns the speed of the slowest fan that turns, without the power supply's. It is 0 if there is none.
func (r *Report) slowestFan() (rpm int64) {
	for _, f := range r.Fans {
		if f.RPM > 0 && f.Name != "supply" {
			rpm = min(cmp.Or(rpm, f.RPM), f.RPM)
		}
	}
	return rpm
}

// stoppedFans names the fans that stand still. Some other fan must turn, as all rest in sleep and in liquid. Several
// slots at 0 may be empty, unless the miner counts them.
func (r *Report) stoppedFans() string {
	var turning, stopped []string
	for _, f := range r.Fans {
		switch {
		case f.Name == "supply": // It rests at low load.
		case f.RPM == 0:
			stopped = append(stopped, f.Name)
		default:
			turning = append(turning, f.Name)
		}
	}
	unplaced := func(name string) bool { return strings.HasPrefix(name, unplacedFan) }
	placed := slices.DeleteFunc(slices.Clone(stopped), unplaced)
	switch {
	case len(turning) == 0:
		return ""
	case len(placed) == 1:
		return cmp.Or(fanNames[placed[0]], "fan "+placed[0]) + " stands still"
	case len(placed) == len(stopped):
		return ""
	}
	return describeMissingFans(turning, len(stopped)-len(placed))
}

// describeMissingFans gives the numbers of the stopped fans if the fans are numbered from 1 without a gap.
func describeMissingFans(turning []string, stopped int) string {
	all := len(turning) + stopped
	var missing []string
	for n := range all {
		if name := fmt.Sprint(n + 1); !slices.Contains(turning, name) {
			missing = append(missing, name)
		}
	}
	switch {
	case len(missing) != stopped:
		return fmt.Sprintf("no speed from %d of its %d fans", stopped, all)
	case stopped == 1:
		return fmt.Sprintf("fan %s stands still", missing[0])
	}
	return fmt.Sprintf("fans %s stand still", strings.Join(missing, " and "))
}
