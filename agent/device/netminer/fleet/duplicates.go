package fleet

import (
	"net/netip"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

func byAddress(addr netip.Addr) string { return control.AddressPrefix + parse.SafeName(addr.String()) }

// tellTwins finds out whether others answer with the MAC of a miner that was just heard;
// f.mu is held.
func (f *Fleet) tellTwins(k *known) {
	for _, other := range f.named[k.uuid] {
		if other == k || k.uuid == "" || other.err != nil || other.proved.Before(k.since) || k.proved.Before(other.since) {
			continue
		}
		first, second := k, other
		if second.addr.Less(first.addr) {
			first, second = other, k
		}
		if first.twin == "" && second.twin == "" {
			second.twin, second.rest = first.addr.String(), rest{}
			f.config.Log.Warn("two miners answer with one MAC; the second is known by its address", "first", first.addr, "second", second.addr, "uuid", k.uuid)
			notify(f.joined)
		}
	}
}

// called lists the miners of a name: of one that has moved, the old address as well. f.mu
// is held.
func (f *Fleet) called(uuid string) []*known {
	if uuid == "" {
		return nil
	}
	var out []*known
	for _, k := range f.named[uuid] {
		if k.twin == "" {
			out = append(out, k)
		}
	}
	if text, is := strings.CutPrefix(uuid, control.AddressPrefix); is && len(out) == 0 {
		if addr, err := netip.ParseAddr(text); err == nil {
			if k := f.known[addr]; k != nil && k.twin != "" {
				return []*known{k}
			}
		}
	}
	return out
}
