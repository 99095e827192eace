package planner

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

// With adds a job that holds GPUs for a part of the whole time.
func (m JobMean) With(gpus int, bid workload.Rate, part, whole int64) JobMean {
	micro := workload.MulDiv(int64(gpus)*int64(workload.One), part, whole, workload.Up)
	m.MicroGPUs += micro
	m.Bids += workload.Rate(workload.MulDiv(min(int64(bid), maxBidMicro), micro, int64(workload.One), workload.Down))
	return m
}

// jobMemory is how far the operator of a running cluster looks back on jobs.
const jobMemory = 7 * 24 * workload.HourMillis

// jobMean returns the load that the operator expects. Unless the rule gives it, it is the load since the first job
// of the last week.
func (op *operator) jobMean(group GPUGroup) JobMean {
	if op.jobs != nil {
		return op.jobs[group]
	}
	week := workload.Window{From: op.Now - jobMemory, Until: op.Now + 1}
	eachRun := func(visit func(spec *workload.Spec, devices []workload.DeviceID, ran workload.Window)) {
		for _, j := range op.View.Jobs.Refs() { // Order does not matter for a minimum or a sum.
			for i := range j.Attempts {
				a := &j.Attempts[i]
				ran := week.Clip(workload.Window{From: a.Created, Until: cmp.Or(a.Ended, week.Until)})
				if ran.Millis() > 0 && len(a.Devices) > 0 {
					visit(&j.Spec, a.Devices, ran)
				}
			}
		}
	}
	first := op.Now
	eachRun(func(_ *workload.Spec, _ []workload.DeviceID, ran workload.Window) { first = min(first, ran.From) })
	op.jobs = map[GPUGroup]JobMean{}
	eachRun(func(spec *workload.Spec, devices []workload.DeviceID, ran workload.Window) {
		if d := op.View.Devices.Ref(devices[0]); d != nil {
			g := GPUGroup{d.Site, d.Model}
			op.jobs[g] = op.jobs[g].With(len(devices), op.Policy.Bid(*spec), ran.Millis(), int64(week.Until-first))
		}
	})
	return op.jobs[group]
}

// gpuLoad is what jobs on all GPUs of a class would add to its idle draw.
type gpuLoad struct {
	class     int
	fullWatts int64
}

// gpus lists a site's classes that can run jobs.
func (op *operator) gpus(site workload.SiteName) (list []gpuLoad) {
	for ci := range op.inventory.classes {
		c := &op.inventory.classes[ci]
		if c.site != site || !c.trainable() {
			continue
		}
		if m, known := market.TrainingMoney(op.Policy.JobProfile(c.key.model), 0, c.pue, 0); known {
			list = append(list, gpuLoad{ci, int64(len(c.devices)) * max(m.Watts+c.nodeRise-c.idle.Watts, 0)})
		}
	}
	return list
}

// jobTotals is what jobs add to a site at rest.
type jobTotals struct {
	fullWatts, meanWatts int64
	net                  workload.Rate
}

// gpusWithJobs lists a site's classes that get jobs.
func (op *operator) gpusWithJobs(site workload.SiteName) (list []gpuLoad, sum jobTotals) {
	counted := map[workload.ModelName]bool{}
	for _, g := range op.gpus(site) {
		c := &op.inventory.classes[g.class]
		mean := op.jobMean(GPUGroup{site, c.key.model})
		if mean.MicroGPUs == 0 {
			continue
		}
		list = append(list, g)
		sum.fullWatts += g.fullWatts
		if !counted[c.key.model] {
			counted[c.key.model] = true
			pay, _ := market.TrainingMoney(op.Policy.JobProfile(c.key.model), mean.Bids, c.pue, 0)
			sum.net += pay.Gross
			sum.meanWatts += workload.MulDiv(g.fullWatts/int64(len(c.devices)), mean.MicroGPUs, int64(workload.One), workload.Up)
		}
	}
	sum.net -= market.EnergyRate(sum.meanWatts, op.sites.byName[site].micro)
	sum.meanWatts = min(sum.meanWatts, sum.fullWatts)
	return list, sum
}
