package fleet

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
)

// These are the reasons why an address is unusable.
const (
	reasonNoAnswer      = "nothing answers"
	reasonUnknownDevice = "no miner that Sluice knows"
)

// markUnusable records an address without a usable miner, and logs it once. The caller holds f.mu.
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

// maxUnusableText limits the length in bytes of the list of unusable addresses in the driver's status.
const maxUnusableText = 400

var _ device.UnusableReporter = (*Driver)(nil)

// Unusable implements device.UnusableReporter. It lists the addresses without a usable miner, by reason. fault
// is set if one needs attention, which routers and empty addresses within a range do not.
func (d *Driver) Unusable() (text string, fault bool) {
	if !d.controlled {
		return "", false
	}
	f := d.fleet
	f.mu.Lock()
	defer f.mu.Unlock()
	by := map[string][]netip.Addr{}
	for addr, why := range f.unusableAddrs { // The result is sorted below.
		by[why] = append(by[why], addr)
		fault = fault || why != reasonUnknownDevice || f.expected[addr]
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
			room -= len(run) + 2
			if room < 0 {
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
