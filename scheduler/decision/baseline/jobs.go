package baseline

import (
	"cmp"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// GPUGroup is the GPUs of one model at one site.
type GPUGroup struct {
	Site  workload.SiteName
	Model workload.ModelName
}

// JobMean is the mean load of jobs on a group of GPUs.
type JobMean struct {
	MicroGPUs int64
	Bids      workload.Rate // Bids is what the jobs would pay on the reference GPU.
}

// maxBid limits a bid as the planner does, so that no sum overflows.
const maxBid = 1_000_000_000_000

// With adds a job that holds GPUs for a part of the whole time.
func (m JobMean) With(gpus int, bid workload.Rate, part, whole int64) JobMean {
	micro := workload.MulDiv(int64(gpus)*int64(workload.One), part, whole, workload.Up)
	m.MicroGPUs += micro
	m.Bids += workload.Rate(workload.MulDiv(min(int64(bid), maxBid), micro, int64(workload.One), workload.Down))
	return m
}

// jobMemory is how far the operator of a running cluster looks back on jobs.
const jobMemory = 7 * 24 * workload.HourMillis

// JobMean returns the load that the operator expects. Unless Jobs gives it, it is the load since the first job
// of the last week.
func (h *Hall) JobMean(group GPUGroup) JobMean {
	if h.Jobs != nil {
		return h.Jobs[group]
	}
	week := workload.Window{From: h.Now - jobMemory, Until: h.Now + 1}
	eachRun := func(visit func(spec *workload.Spec, devices []workload.DeviceID, ran workload.Window)) {
		for _, j := range h.View.Jobs.Refs() { // Order does not matter for a minimum or a sum.
			for i := range j.Attempts {
				a := &j.Attempts[i]
				ran := week.Clip(workload.Window{From: a.Created, Until: cmp.Or(a.Ended, week.Until)})
				if ran.Millis() > 0 && len(a.Devices) > 0 {
					visit(&j.Spec, a.Devices, ran)
				}
			}
		}
	}
	first := h.Now
	eachRun(func(_ *workload.Spec, _ []workload.DeviceID, ran workload.Window) { first = min(first, ran.From) })
	h.Jobs = map[GPUGroup]JobMean{}
	eachRun(func(spec *workload.Spec, devices []workload.DeviceID, ran workload.Window) {
		if d := h.View.Devices.Ref(devices[0]); d != nil {
			g := GPUGroup{d.Site, d.Model}
			h.Jobs[g] = h.Jobs[g].With(len(devices), h.Policy.Bid(*spec), ran.Millis(), int64(week.Until-first))
		}
	})
	return h.Jobs[group]
}

// GPULoad is what jobs on all GPUs of a class would add to its idle draw.
type GPULoad struct {
	Class     int
	FullWatts int64
}

// GPUs lists a site's classes that can run jobs.
func (h *Hall) GPUs(site workload.SiteName) (list []GPULoad) {
	for ci := range h.Classes {
		c := &h.Classes[ci]
		if c.Site != site || !c.RunsJobs {
			continue
		}
		if m, known := market.TrainingMoney(h.Policy.JobProfile(c.Model), 0, c.PUE, 0); known {
			list = append(list, GPULoad{ci, c.Devices * max(m.Watts+c.NodeRise-c.Idle.Watts, 0)})
		}
	}
	return list
}

// JobTotals is what jobs add to a site at rest.
type JobTotals struct {
	FullWatts, MeanWatts int64
	Net                  workload.Rate
}

// GPUsWithJobs lists a site's classes that get jobs.
func (h *Hall) GPUsWithJobs(site workload.SiteName) (list []GPULoad, sum JobTotals) {
	counted := map[workload.ModelName]bool{}
	for _, g := range h.GPUs(site) {
		c := &h.Classes[g.Class]
		mean := h.JobMean(GPUGroup{site, c.Model})
		if mean.MicroGPUs == 0 {
			continue
		}
		list = append(list, g)
		sum.FullWatts += g.FullWatts
		if !counted[c.Model] {
			counted[c.Model] = true
			pay, _ := market.TrainingMoney(h.Policy.JobProfile(c.Model), mean.Bids, c.PUE, 0)
			sum.Net += pay.Gross
			sum.MeanWatts += workload.MulDiv(g.FullWatts/c.Devices, mean.MicroGPUs, int64(workload.One), workload.Up)
		}
	}
	sum.Net -= market.EnergyRate(sum.MeanWatts, h.Sites[site].Price)
	sum.MeanWatts = min(sum.MeanWatts, sum.FullWatts)
	return list, sum
}
