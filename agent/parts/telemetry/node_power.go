package telemetry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/agent/device/nodepower"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
	"github.com/sluice-project/sluice/workload/pace"
)

// NodePower says what a node draws besides its devices. The zero value counts nothing.
type NodePower struct {
	Stated workload.NodeDraw
	Meter  nodepower.Meter // It is nil if the node is not to measure.
	Every  time.Duration   // It is the time between two readings; default 5 s.
}

const (
	// NodeMeterDriver is the name under which a failing meter is reported.
	NodeMeterDriver = "node-meter"
	// nodePeaksFile keeps the measured peaks across restarts.
	nodePeaksFile = "node-power.json"
	// maxMeterFailures is the number of failed readings in a row that are reported as a fault.
	maxMeterFailures = 6
	meterTimeout     = 10 * time.Second
)

// nodePower is what the agent knows of its node's own draw.
type nodePower struct {
	draw  workload.NodeDraw // Decisions count with it.
	peaks nodepower.Peaks
	watts map[workload.DeviceID]int64 // It holds the newest reading of each device.

	own      int64         // It is the newest measured own draw, or 0.
	ownAt    time.Duration // CLOCK_BOOTTIME
	failures int
	faults   []workload.DriverStatus // It has one entry while the meter fails.
}

func (sm *Sampler) openNodePower() {
	sm.power = nodePower{draw: sm.config.NodePower.Stated, watts: map[workload.DeviceID]int64{}}
	if sm.config.NodePower.Meter == nil {
		return
	}
	var peaks nodepower.Peaks
	data, err := os.ReadFile(filepath.Join(sm.DataDir, nodePeaksFile))
	if err == nil {
		err = json.Unmarshal(data, &peaks)
	}
	if err == nil {
		sm.power.peaks, sm.power.draw = peaks, peaks.Draw(sm.config.NodePower.Stated)
	} else if !errors.Is(err, fs.ErrNotExist) {
		sm.Log.Warn("cannot load the node's saved power peaks; measuring them again", "error", err)
	}
}

// MeterLoop reads the node's meter. It runs apart from the samples, as a management controller may be slow.
func (sm *Sampler) MeterLoop(ctx context.Context) {
	meter := sm.config.NodePower.Meter
	if meter == nil {
		return
	}
	for range pace.Every(ctx, part.PositiveOr(sm.config.NodePower.Every, 5*time.Second)) {
		limited, cancel := context.WithTimeout(ctx, meterTimeout)
		watts, err := meter(limited)
		cancel()
		sm.Call(ctx, func() {
			sm.takeMeterReading(watts, err)
			sm.Inventory.Report()
		})
	}
}

// takeMeterReading takes the draw of the whole machine, or the meter's error.
func (sm *Sampler) takeMeterReading(machine int64, err error) {
	p, load := &sm.power, sm.nodeLoad()
	gpus, known := load.GPUWatts()
	switch {
	case err != nil:
	case !known:
		err = workload.Errorf(workload.Unavailable, "a GPU reports no power draw, so the node's non-GPU power is unknown").Hint("sluice agent devices")
	case machine <= gpus:
		err = workload.Errorf(workload.Unavailable, "the meter reads %d W, but the GPUs alone draw %d W", machine, gpus).
			Hint("if the meter does not cover the GPUs, give only --node-power")
	}
	if err != nil {
		p.failures++
		if p.failures == maxMeterFailures {
			p.faults = []workload.DriverStatus{{Driver: NodeMeterDriver, State: workload.DriverFailed, Text: err.Error(), Next: workload.NextOf(err)}}
			sm.Log.Warn("cannot measure the node's non-GPU power", "error", err)
		}
		return
	}
	p.own, p.ownAt, p.failures, p.faults = min(machine-gpus, workload.MaxNodeWatts), sm.Boottime(), 0, nil
	if p.peaks.Observe(p.own, load.Level(), sm.Now()) {
		sm.saveNodePeaks()
	}
	// Without a stated figure or a peak, the first reading serves.
	first := cmp.Or(p.draw, workload.NodeDraw{Idle: workload.BoardWatts(p.own), Busy: workload.BoardWatts(p.own)})
	p.draw = cmp.Or(p.peaks.Draw(sm.config.NodePower.Stated), first)
}

func (sm *Sampler) saveNodePeaks() {
	data, err := json.Marshal(sm.power.peaks)
	if err == nil {
		err = atomicfile.Write(filepath.Join(sm.DataDir, nodePeaksFile), data, atomicfile.Options{Mode: 0o600})
	}
	if err != nil {
		sm.Log.Warn("cannot save the node's power peaks", "error", err)
	}
}

func (sm *Sampler) nodeLoad() nodepower.Load {
	load := nodepower.Load{Devices: sm.Devices.Devices(), Working: map[workload.DeviceID]bool{}, Watts: sm.power.watts}
	for _, run := range sm.State().Runs { // The order does not matter for a set.
		for _, id := range run.Devices {
			load.Working[id] = true
		}
	}
	return load
}

// AddNodeWatts notes the devices' draw, and adds to each sample its share of the measured own draw.
func (sm *Sampler) AddNodeWatts(samples []workload.Sample) []workload.Sample {
	if sm.config.NodePower.Meter == nil {
		return samples
	}
	p := &sm.power
	var shares map[workload.DeviceID]int64
	if p.own > 0 && sm.Boottime()-p.ownAt <= staleFor {
		shares = sm.nodeLoad().Shares(p.own, p.draw)
	}
	for i, s := range samples {
		p.watts[s.Device], samples[i].NodeWatts = int64(s.Watts), workload.BoardWatts(shares[s.Device])
	}
	return samples
}

// NodeDraw returns the node's own draw, with which decisions count.
func (sm *Sampler) NodeDraw() workload.NodeDraw { return sm.power.draw }

// MeterFaults has one entry while the node's meter fails.
func (sm *Sampler) MeterFaults() []workload.DriverStatus { return sm.power.faults }
