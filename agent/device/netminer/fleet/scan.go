package fleet

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// These constants limit the load and the size of a scan.
const (
	scanParallel = 256
	scanRate     = 400 // A scan starts this many addresses a second.
	maxAddrs     = 65_536
)

// Targets expands comma-separated addresses and ranges, such as 10.0.1.17, 10.0.1.0/24,
// 10.0.1.10-10.0.1.99 or 10.0.1.10-99. It resolves no host names, so a scan reaches only the given
// addresses. It returns Invalid for any other word, or for more than 65,536 addresses.
func Targets(list ...string) ([]netip.Addr, error) {
	var out []netip.Addr
	for _, word := range splitTargets(list) {
		addrs, err := expandRange(word)
		if err != nil {
			return nil, err
		}
		out = append(out, addrs...)
		if len(out) > 2*maxAddrs {
			out = sortUniqueAddrs(out)
			if len(out) > maxAddrs {
				break
			}
		}
	}
	out = sortUniqueAddrs(out)
	if len(out) > maxAddrs {
		return nil, workload.Errorf(workload.Invalid, "too many addresses: %d; the limit is %d", len(out), maxAddrs)
	}
	return out, nil
}

// Expected returns the addresses that are named individually, not through a range.
func Expected(list ...string) []netip.Addr {
	var out []netip.Addr
	for _, word := range splitTargets(list) {
		if addr, err := netip.ParseAddr(word); err == nil {
			out = append(out, addr.Unmap())
		}
	}
	return sortUniqueAddrs(out)
}

func sortUniqueAddrs(addrs []netip.Addr) []netip.Addr {
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}

var rangeDashPattern = pattern.New(`\s*[-\x{2013}]\s*`)

func splitTargets(list []string) []string {
	return strings.FieldsFunc(rangeDashPattern.Get().ReplaceAllString(strings.Join(list, ","), "-"), func(c rune) bool { return c == ',' || unicode.IsSpace(c) })
}

// expandRange returns the addresses of one address, prefix or range.
func expandRange(word string) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(word); err == nil {
		return []netip.Addr{addr.Unmap()}, nil
	}
	tooMany := workload.Errorf(workload.Invalid, "%s has more than %d addresses", word, maxAddrs).Hint("name the ranges that contain miners")
	if prefix, err := netip.ParsePrefix(word); err == nil {
		if prefix.Addr().BitLen()-prefix.Bits() > 16 {
			return nil, tooMany
		}
		return hostsOf(prefix.Masked()), nil
	}
	from, to, ok := control.ParseRange(word)
	if !ok {
		return nil, workload.Errorf(workload.Invalid, "invalid address %q: must be an IP address, a CIDR range or FIRST-LAST", word).Hint("write 192.0.2.17, 192.0.2.0/24 or 192.0.2.10-192.0.2.99")
	}
	if to.Less(from) {
		return nil, workload.Errorf(workload.Invalid, "%s ends before it begins", word).Hint("write %s-%s", to, from)
	}
	out := []netip.Addr{from}
	for from != to {
		from = from.Next()
		if len(out) == maxAddrs {
			return nil, tooMany
		}
		out = append(out, from)
	}
	return out, nil
}

// hostsOf returns the addresses of a prefix, without the network and broadcast addresses.
func hostsOf(p netip.Prefix) []netip.Addr {
	var out []netip.Addr
	for a := p.Addr(); p.Contains(a); a = a.Next() {
		out = append(out, a)
		if !a.Next().IsValid() {
			break
		}
	}
	if p.Addr().Is4() && p.Bits() <= 30 {
		out = out[1 : len(out)-1]
	}
	return out
}

// Found is the result of a scan for one address that answered: the kind of miner there, or an error.
type Found struct {
	Addr netip.Addr `json:"addr"`
	control.Identity
	Err error `json:"-"` // Err is set if the host answers but is no known miner.
}

// Scan identifies every address, at most 256 at once and 400 a second, and calls found for each that
// answers. It sends no login.
func Scan(ctx context.Context, addrs []netip.Addr, ports control.Ports, found func(Found)) error {
	limit := make(chan struct{}, scanParallel)
	pace := time.NewTicker(time.Second / scanRate)
	defer pace.Stop()
	var wg sync.WaitGroup
	var mu sync.Mutex
	defer wg.Wait()
	for _, addr := range addrs {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-pace.C:
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case limit <- struct{}{}:
		}
		wg.Go(func() {
			defer func() { <-limit }()
			id, err := control.Identify(ctx, addr.String(), ports)
			if err != nil && workload.KindOf(err) == workload.Unavailable {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			found(Found{Addr: addr, Identity: id, Err: err})
		})
	}
	return nil
}
