// Package vacancy holds the one rule that says whether a GPU is free. It is pure.
package vacancy

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/cuda"
)

const (
	// busyLoad is the percentage of a GPU's time from which a window is at work. A game beside a miner gets about half.
	busyLoad = 30
	// maxWindow is the most memory of an idle window on a large card. A paused game holds more.
	maxWindow = 3 << 30
	// slack is memory that means nothing: recorded idle cards use up to 244 MiB beyond that of their processes.
	slack = 1 << 30
	// maxNameLength is where the kernel cuts a program's name.
	maxNameLength = 15
	maxNamed      = 3
)

// Process is one that has a context on a GPU. A figure that the driver does not report is -1.
type Process struct {
	PID      int    `json:"pid"`
	Name     string `json:"-"` // It stays out of bug reports.
	Compute  bool   `json:"compute,omitempty"`
	Graphics bool   `json:"graphics,omitempty"`
	Memory   int64  `json:"memory"` // bytes
	Load     int    `json:"load"`   // percent of the GPU's time
}

// GPU is what a driver says of a GPU's use.
type GPU struct {
	// Total and Used are bytes. Used leaves out the driver's reserve, and is negative if it is unknown.
	Total, Used int64
	Processes   []Process
	Listed      bool // Processes is known.
	Attributed  bool // No process that the list lacks can have memory there.
}

// Occupants is all that keeps work off a GPU. The zero value is a free GPU.
type Occupants struct {
	Working []Process
	Unowned int64 // These bytes are in use, and no listed process has them.
}

// Rule tells work from what merely has a GPU open.
type Rule struct {
	Ignored []string // The machine's owner lets these programs share a GPU.
}

// Check returns what occupies a GPU.
func (r Rule) Check(g GPU) (o Occupants) {
	var windows []Process
	var windowBytes int64
	for _, p := range g.Processes {
		switch {
		case r.ignores(p.Name):
		case works(p, g.Total):
			o.Working = append(o.Working, p)
		default:
			windows = append(windows, p)
			windowBytes += max(p.Memory, 0)
		}
	}
	if g.Total > 0 && windowBytes > g.Total/2 { // Work would not fit beside them.
		o.Working = append(o.Working, windows...)
	}
	o.Unowned = unowned(g)
	return o
}

func (r Rule) ignores(name string) bool {
	matches := func(program string) bool {
		program = path.Base(strings.TrimSpace(program))
		return program != "." && program[:min(len(program), maxNameLength)] == name
	}
	return name != "" && (cuda.IsDaemon(name) || slices.ContainsFunc(r.Ignored, matches))
}

// works reports whether a process is more than an idle window. Windows that draw through Vulkan have a compute context too.
func works(p Process, total int64) bool {
	switch {
	case !p.Graphics, p.Load >= busyLoad:
		return true
	case p.Compute && p.Load < 0 && p.Memory > slack:
		return true
	}
	return p.Memory > maxWindow || (total > 0 && p.Memory > total/4)
}

func unowned(g GPU) int64 {
	rest, tolerated := g.Used, int64(slack)
	for _, p := range g.Processes {
		if p.Memory < 0 {
			return 0
		}
		rest -= p.Memory
		if p.Graphics { // The displays' own buffers belong to no process.
			tolerated = 2 * slack
		}
	}
	if rest <= tolerated {
		return 0
	}
	return rest
}

// String says what occupies the GPU. It is empty for a free one.
func (o Occupants) String() string {
	switch {
	case len(o.Working) > 0:
		return "it is used by " + Names(o.Working)
	case o.Unowned > 0:
		return fmt.Sprintf("%d MiB of its memory are in use, and no listed process has them", o.Unowned>>20)
	}
	return ""
}

// Names names the first few of some processes.
func Names(list []Process) string {
	var parts []string
	for _, p := range list[:min(len(list), maxNamed)] {
		text := fmt.Sprintf("pid %d", p.PID)
		if p.Name != "" {
			text += " (" + p.Name + ")"
		}
		parts = append(parts, text)
	}
	if more := len(list) - maxNamed; more > 0 {
		parts = append(parts, fmt.Sprintf("%d more", more))
	}
	return strings.Join(parts, ", ")
}

// PIDs returns the ids of some processes.
func PIDs(list []Process) (pids []int) {
	for _, p := range list {
		pids = append(pids, p.PID)
	}
	return pids
}
