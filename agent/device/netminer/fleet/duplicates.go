package fleet

import (
	"net/netip"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

func byAddress(addr netip.Addr) string { return control.AddressPrefix + parse.SafeName(addr.String()) }

// detectDuplicates finds out whether others answer with the MAC of a miner that was just heard;
// f.mu is held.
func (f *Fleet) detectDuplicates(k *entry) {
	for _, other := range f.byUUID[k.uuid] {
		if other == k || k.uuid == "" || other.err != nil || other.macSeenAt.Before(k.namedAt) || k.macSeenAt.Before(other.namedAt) {
			continue
		}
		first, second := k, other
		if second.addr.Less(first.addr) {
			first, second = other, k
		}
		if first.duplicateOf == "" && second.duplicateOf == "" {
			second.duplicateOf, second.sleep = first.addr.String(), sleepState{}
			f.config.Log.Warn("two miners answer with one MAC; the second is known by its address", "first", first.addr, "second", second.addr, "uuid", k.uuid)
			notify(f.joined)
		}
	}
}

// lookup lists the miners of a name: of one that has moved, the old address as well. f.mu
// is held.
func (f *Fleet) lookup(uuid string) []*entry {
	if uuid == "" {
		return nil
	}
	var out []*entry
	for _, k := range f.byUUID[uuid] {
		if k.duplicateOf == "" {
			out = append(out, k)
		}
	}
	if text, is := strings.CutPrefix(uuid, control.AddressPrefix); is && len(out) == 0 {
		if addr, err := netip.ParseAddr(text); err == nil {
			if k := f.entries[addr]; k != nil && k.duplicateOf != "" {
				return []*entry{k}
			}
		}
	}
	return out
}
