package slurm

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Distribution says in which order the nodes of a step take its tasks: --distribution. The
// zero value is block, by which the first node has the first tasks.
type Distribution struct {
	// Plane is how many tasks go to each node in turn; 1 is cyclic. A negative value means the size in
	// SLURM_DIST_PLANESIZE.
	Plane int `json:"plane,omitempty"`
	// Listed is true if --nodelist, or the file SLURM_HOSTFILE, names a node for each task.
	Listed bool `json:"listed,omitempty"`
}

// parseDistribution parses the value of --distribution. within is true if the value also says how
// tasks are placed within a node.
func parseDistribution(v string) (d Distribution, within bool, err error) {
	bad := fmt.Errorf("%q is not a distribution: write block, cyclic, plane=N or arbitrary, and :block, :cyclic or :fcyclic after it", v)
	nodes, pack, packed := strings.Cut(strings.ToLower(v), ",")
	if nodes == "pack" || nodes == "nopack" {
		nodes, pack, packed = "*", nodes, true
	}
	parts := strings.Split(nodes, ":")
	if (packed && pack != "pack" && pack != "nopack") || len(parts) > 3 {
		return d, false, bad
	}
	for _, part := range parts[1:] {
		if !slices.Contains([]string{"*", "block", "cyclic", "fcyclic"}, part) {
			return d, false, bad
		}
	}
	kind, size, sized := strings.Cut(parts[0], "=")
	switch {
	case kind == "plane" && sized:
		if d.Plane, err = parsePositive(size); err != nil {
			return d, false, bad
		}
	case sized:
		return d, false, bad
	case kind == "plane":
		d.Plane = -1
	case kind == "cyclic":
		d.Plane = 1
	case kind == "arbitrary":
		d.Listed = true
	case kind != "block" && kind != "*":
		return d, false, bad
	}
	return d, packed || len(parts) > 1, nil
}

// Sized fills in a missing plane size from SLURM_DIST_PLANESIZE.
func (d Distribution) Sized(env func(string) string) Distribution {
	if d.Plane < 0 {
		n, _ := strconv.Atoi(env("SLURM_DIST_PLANESIZE"))
		d.Plane = max(n, 1)
	}
	return d
}

// Counts returns each node's number of tasks when planes go to the nodes in turn.
func (d Distribution) Counts(tasks, nodes int) []int {
	counts := make([]int, nodes)
	for i := 0; tasks > 0; i = (i + 1) % nodes {
		n := min(d.Plane, tasks)
		counts[i] += n
		tasks -= n
	}
	return counts
}

// Order returns the index of each task's node. counts holds each node's number of tasks.
func (d Distribution) Order(counts []int) []int {
	var order []int
	left := slices.Clone(counts)
	for taken := true; taken; {
		taken = false
		for node, n := range left {
			if d.Plane > 0 {
				n = min(n, d.Plane)
			}
			order, left[node], taken = append(order, slices.Repeat([]int{node}, n)...), left[node]-n, taken || n > 0
		}
	}
	return order
}
