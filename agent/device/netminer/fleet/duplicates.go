package fleet

import (
	"net/netip"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

func uuidFromAddress(addr netip.Addr) string {
	return control.AddressPrefix + parse.SafeName(addr.String())
}

// detectDuplicates checks whether another address answers with the MAC of k, as cloned control boards
// do. The miner at the higher address is then named by that address. A miner that has merely moved no
// longer answers at its old address. The caller holds f.mu.
func (f *Fleet) detectDuplicates(k *minerEntry) {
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
			f.config.Log.Warn("two miners report the same MAC; the second is identified by its address", "first", first.addr, "second", second.addr, "uuid", k.uuid)
			notify(f.joined)
		}
	}
}

// entriesFor returns the entries of a UUID, including the old address of a miner that has moved. The
// caller holds f.mu.
func (f *Fleet) entriesFor(uuid string) []*minerEntry {
	if uuid == "" {
		return nil
	}
	var out []*minerEntry
	for _, k := range f.byUUID[uuid] {
		if k.duplicateOf == "" {
			out = append(out, k)
		}
	}
	if text, is := strings.CutPrefix(uuid, control.AddressPrefix); is && len(out) == 0 {
		if addr, err := netip.ParseAddr(text); err == nil {
			if k := f.entries[addr]; k != nil && k.duplicateOf != "" {
				return []*minerEntry{k}
			}
		}
	}
	return out
}
