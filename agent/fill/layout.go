package fill

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/nvml/devfs"
)

// LayoutFile holds a filled node's Layout, in the agent's data directory. Slurm's Prolog reads it without an agent.
const LayoutFile = "fill.json"

// Layout has all that turns an owner's names for GPUs into UUIDs.
type Layout struct {
	GPUs []GPU `json:"gpus"`
	Gres Gres  `json:"gres,omitzero"`
}

// GPU is a card or a MIG instance. An instance has the numbers of its card.
type GPU struct {
	UUID  string `json:"uuid"`
	Index int    `json:"index"` // NVML counts in the order of the PCI bus.
	Minor int    `json:"minor"` // It is the N of /dev/nvidiaN, or -1.
	// Partitioned marks a card whose instances work in its place.
	Partitioned bool `json:"partitioned,omitempty"`
}

// Gres describes a node's GPUs in Slurm.
type Gres struct {
	Count int `json:"count"`
	// Order names the GPUs as gres.conf lists them, if an administrator has stated that.
	Order []string `json:"order,omitempty"`
	// Shared says that jobs may get shards or MPS, whose GPUs a Prolog is not told.
	Shared bool `json:"shared,omitempty"`
}

// GresPrefix begins the name of a GPU by its number in Slurm.
const GresPrefix = "gres/"

// Resolve returns the UUIDs that a name stands for, or none if it is unknown. The name may also mean those in maybe.
// It is a UUID or an index, each with or without a replica's "::N", a device file, a number in Slurm, or AllGPUs.
func (l Layout) Resolve(name string) (uuids, maybe []string) {
	if number, isGres := strings.CutPrefix(name, GresPrefix); isGres {
		return l.resolveGres(number)
	}
	return l.resolvePlain(name), nil
}

func (l Layout) resolvePlain(name string) (uuids []string) {
	name, _, _ = strings.Cut(name, "::")
	if i := slices.IndexFunc(l.GPUs, func(g GPU) bool { return g.UUID == name && g.Partitioned }); i >= 0 {
		name = strconv.Itoa(l.GPUs[i].Index)
	}
	for _, g := range l.GPUs {
		named := name == AllGPUs || name == g.UUID || name == strconv.Itoa(g.Index) || devfs.NamesCard(name, g.Minor)
		if named && !g.Partitioned {
			uuids = append(uuids, g.UUID)
		}
	}
	return uuids
}

// resolveGres finds a GPU by its number in Slurm. Slurm counts by the bus or by the device files, as gres.conf has it.
// Where the two orders differ, the number may mean either GPU.
func (l Layout) resolveGres(number string) (uuids, maybe []string) {
	n, err := strconv.Atoi(number)
	switch {
	case err != nil || n < 0 || n >= l.Gres.Count || !l.KnowsGres():
		return nil, nil
	case len(l.Gres.Order) > 0:
		return l.resolvePlain(l.Gres.Order[n]), nil
	}
	gpus := slices.SortedFunc(slices.Values(l.GPUs), func(a, b GPU) int { return cmp.Compare(a.Index, b.Index) })
	uuids = []string{gpus[n].UUID}
	slices.SortStableFunc(gpus, func(a, b GPU) int { return cmp.Compare(a.Minor, b.Minor) })
	if gpus[n].UUID != uuids[0] {
		maybe = []string{gpus[n].UUID}
	}
	return uuids, maybe
}

// KnowsGres reports whether each of Slurm's numbers leads to a GPU.
func (l Layout) KnowsGres() bool {
	if order := l.Gres.Order; len(order) > 0 {
		distinct := map[string]bool{}
		for _, name := range order {
			if uuids := l.resolvePlain(name); len(uuids) == 1 {
				distinct[uuids[0]] = true
			}
		}
		return len(order) == l.Gres.Count && len(distinct) == len(order)
	}
	return l.Gres.Count == len(l.GPUs) && !slices.ContainsFunc(l.GPUs, func(g GPU) bool { return g.Partitioned })
}

// Clear returns the UUIDs that miners must leave for work on some names. It returns nil if that is all of them.
func (l Layout) Clear(names []string) (uuids []string) {
	for _, name := range names {
		sure, maybe := l.Resolve(name)
		if len(sure) == 0 {
			return nil
		}
		uuids = slices.Concat(uuids, sure, maybe)
	}
	return uuids
}
