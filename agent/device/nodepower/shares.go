package nodepower

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Divide sets each device's share of a node's own draw. The GPUs bear it by their size. On a node
// without GPUs, the first device bears the busy draw at all times.
func Divide(draw workload.NodeDraw, devices []workload.Device) {
	if draw.Busy == 0 || len(devices) == 0 {
		return
	}
	sizes := sizesOf(devices)
	if slices.Max(sizes) == 0 {
		sizes[0], draw.Idle = 1, draw.Busy
	}
	idle, rise := split(int64(draw.Idle), sizes), split(int64(draw.Busy-draw.Idle), sizes)
	for i := range devices {
		devices[i].NodeDraw = workload.NodeDraw{Idle: workload.BoardWatts(idle[i]), Busy: workload.BoardWatts(idle[i] + rise[i])}
	}
}

// sizesOf returns how much of a GPU each device is. MIG instances count in the place of their card.
func sizesOf(devices []workload.Device) []int64 {
	sizes := make([]int64, len(devices))
	for i, d := range devices {
		part, isPart := workload.PartOf(d.Model)
		switch {
		case d.Kind != workload.GPU || d.HasInstances():
		case isPart:
			sizes[i] = int64(part.Share())
		default:
			sizes[i] = int64(workload.One)
		}
	}
	return sizes
}

// split divides a total in proportion to weights. The parts add up to it unless all weights are 0.
func split(total int64, weights []int64) []int64 {
	var all, seen, given int64
	for _, w := range weights {
		all += w
	}
	parts := make([]int64, len(weights))
	for i, w := range weights {
		seen += w
		parts[i] = workload.MulDiv(total, seen, max(all, 1), workload.Down) - given
		given += parts[i]
	}
	return parts
}

// A Load is the devices of a node at one moment.
type Load struct {
	Devices []workload.Device
	Working map[workload.DeviceID]bool
	// Watts holds the newest reading of each device. It is negative or missing if unknown.
	Watts map[workload.DeviceID]int64
}

// GPUWatts adds up the draw of the GPUs. It reports false if that of a card is unknown.
func (l Load) GPUWatts() (sum int64, known bool) {
	for _, d := range l.Devices {
		watts, sampled := l.Watts[d.ID]
		switch {
		case d.Kind != workload.GPU:
		case sampled && watts >= 0:
			sum += watts
		case !strings.Contains(string(d.Model), " MIG "): // The card's reading covers its instances.
			return 0, false
		}
	}
	return sum, true
}

// Level returns how many eighths of the GPUs work, rounded down.
func (l Load) Level() int {
	var all, working int64
	for i, size := range sizesOf(l.Devices) {
		all += size
		if l.Working[l.Devices[i].ID] {
			working += size
		}
	}
	return int(working * fullLoad / max(all, 1))
}

// Shares divides a measured own draw in proportion to the devices' present shares of draw.
func (l Load) Shares(own int64, draw workload.NodeDraw) map[workload.DeviceID]int64 {
	devices := slices.Clone(l.Devices)
	Divide(draw, devices)
	weights := make([]int64, len(devices))
	for i, d := range devices {
		if d.NodeDraw.Busy > 0 {
			weights[i] = int64(max(d.NodeDraw.While(l.Working[d.ID]), 1))
		}
	}
	shares := map[workload.DeviceID]int64{}
	for i, watts := range split(own, weights) {
		shares[devices[i].ID] = watts
	}
	return shares
}
