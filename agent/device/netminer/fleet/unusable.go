package fleet

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
)

// Why an address is of no use.
const (
	nothingAnswers = "nothing answers"
	noMiner        = "no miner that Sluice knows"
)

// markUnusable notes an address that gives no device, and logs it once; f.mu is held.
func (f *Fleet) markUnusable(addr netip.Addr, why string, detail error) {
	if f.unusableAddrs[addr] == why {
		return
	}
	f.unusableAddrs[addr] = why
	args := []any{"address", addr, "why", why}
	if detail != nil {
		args = append(args, "error", detail)
	}
	f.config.Log.Warn("an address of --miners is not used", args...)
}

// maxUnusableText bounds the list, which travels in a driver's status.
const maxUnusableText = 400

var _ device.Complainer = (*Driver)(nil)

// Unusable implements device.Complainer. A range holds routers and empty places, which is no fault.
func (d *Driver) Unusable() (text string, fault bool) {
	if !d.controlled {
		return "", false
	}
	f := d.fleet
	f.mu.Lock()
	defer f.mu.Unlock()
	by := map[string][]netip.Addr{}
	for addr, why := range f.unusableAddrs { // sorted below
		by[why] = append(by[why], addr)
		fault = fault || why != noMiner || f.expected[addr]
	}
	var parts []string
	room, more := maxUnusableText, 0
	for _, why := range slices.Sorted(maps.Keys(by)) {
		addrs := slices.SortedFunc(slices.Values(by[why]), netip.Addr.Compare)
		var runs []string
		for room -= len(why) + 4; len(addrs) > 0; {
			n := 1
			for n < len(addrs) && addrs[n] == addrs[n-1].Next() {
				n++
			}
			run := addrs[0].String()
			if n > 1 {
				run += "-" + addrs[n-1].String()
			}
			if room -= len(run) + 2; room < 0 {
				more += n
			} else {
				runs = append(runs, run)
			}
			addrs = addrs[n:]
		}
		if len(runs) > 0 {
			parts = append(parts, strings.Join(runs, ", ")+": "+why)
		}
	}
	if more > 0 {
		parts = append(parts, fmt.Sprintf("%d more are in the agent's log", more))
	}
	return strings.Join(parts, "; "), fault
}
