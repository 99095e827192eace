package agentcmd

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/places"
	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/workload"
)

// minerAddresses holds the miner addresses that the user gave.
type minerAddresses struct {
	all      []netip.Addr
	expected []netip.Addr // These addresses were given singly, not as a range.
	places   fleet.Places
}

// parseMinerAddresses parses arguments that name miners: addresses, ranges, and files with a line per miner.
func parseMinerAddresses(args []string) (addrs minerAddresses, err error) {
	var targets []string
	for _, arg := range args {
		if !IsTable(arg) {
			targets = append(targets, arg)
			continue
		}
		list, err := readLocations(arg)
		if err != nil {
			return addrs, err
		}
		if len(list.ByAddress) == 0 {
			return addrs, workload.Errorf(workload.Invalid, "%s contains no address", arg).Hint("add an address column, or give an address range and pass the list of MACs to --miner-places")
		}
		for addr := range list.ByAddress { // Targets sorts the addresses.
			targets = append(targets, addr.String())
		}
		addrs.places = addrs.places.With(list)
	}
	addrs.expected = fleet.Expected(targets...)
	addrs.all, err = fleet.Targets(targets...)
	return addrs, err
}

// IsTable reports whether an argument is a file that lists miners, judging by its extension.
func IsTable(arg string) bool {
	return slices.Contains([]string{".csv", ".tsv", ".txt", ".xlsx"}, strings.ToLower(filepath.Ext(arg)))
}

// scan identifies the miners at the addresses, in order. An expected address that does not answer
// is returned with an error; a silent address within a range is skipped.
func (n minerAddresses) scan(ctx context.Context, ports control.Ports) (found []fleet.Found, err error) {
	answered := map[netip.Addr]bool{}
	err = fleet.Scan(ctx, n.all, ports, func(f fleet.Found) { found, answered[f.Addr] = append(found, f), true })
	for _, addr := range n.expected {
		if !answered[addr] {
			found = append(found, fleet.Found{Addr: addr, Err: workload.Errorf(workload.Unavailable, "nothing answers")})
		}
	}
	slices.SortFunc(found, func(x, y fleet.Found) int { return x.Addr.Compare(y.Addr) })
	return found, err
}

func (n minerAddresses) isExpected(addr netip.Addr) bool {
	_, found := slices.BinarySearchFunc(n.expected, addr, netip.Addr.Compare)
	return found
}

// readLocations reads the miners' locations from a table with one line for each miner.
func readLocations(file string) (p fleet.Places, err error) {
	if file == "" {
		return p, nil
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return p, workload.Errorf(workload.Invalid, "places: %w", err)
	}
	name := filepath.Base(file)
	rows, lines, err := tabular.ReadRows(name, data)
	if err != nil {
		return p, err
	}
	return places.Parse(name, rows, lines)
}
