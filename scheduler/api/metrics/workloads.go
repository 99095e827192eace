package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// workloadCounters count what nodes report. The leader counts, so that a sum over all
// servers is the fleet's.
type workloadCounters struct{ starts, ends *prometheus.CounterVec }

var failingDesc = describe("devices_failing", "Devices whose mining has failed twice in a row or more, or that refuse to be steered.", "reason")

// failingCodes are the reasons that failingDesc tells apart, each of which has a series
// though it be 0: an alert on a series that is not there never fires.
var failingCodes = []workload.Code{workload.CodeCrashLoop, workload.CodeStartFailed, workload.CodeLoginRefused, workload.CodeOrderRefused, workload.CodeOOM}

// How a workload ended, as a label.
const (
	endedByOrder   = "order"
	endedByLease   = "lease"
	endedDone      = "done"   // a job, by itself and well
	endedFailed    = "failed" // by itself
	endedOOM       = "out_of_memory"
	endedReboot    = "reboot"
	endedRefused   = "refused" // by the device that it steers
	endedUnstarted = "start_failed"
)

func (c *workloadCounters) register(r *prometheus.Registry) {
	c.starts = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "sluice_workload_starts_total", Help: "Workloads that started, by device."}, []string{"use"})
	c.ends = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "sluice_workload_ends_total", Help: "Workloads that ended, by device, by how they did."}, []string{"use", "how"})
	for _, use := range []workload.UseKind{workload.Mining, workload.Training} {
		c.starts.WithLabelValues(string(use))
		for _, how := range []string{endedByOrder, endedByLease, endedFailed, endedOOM, endedReboot, endedUnstarted} {
			c.ends.WithLabelValues(string(use), how)
		}
	}
	r.MustRegister(c.starts, c.ends)
}

// CountWorkloads counts events that the log has taken. Those up to the number before were
// told again and have been counted.
func (m *Metrics) CountWorkloads(before uint64, events []state.WorkloadEvent) {
	for _, e := range events {
		use := string(workload.Mining)
		if e.Job != 0 {
			use = string(workload.Training)
		}
		switch {
		case e.Seq <= before:
		case e.Kind == state.EventStarted && e.Note != workload.KeptRunning:
			m.workloads.starts.WithLabelValues(use).Inc()
		case e.Kind == state.EventStopped || e.Kind == state.EventExited || e.Kind == state.EventStartFailed:
			m.workloads.ends.WithLabelValues(use, howEnded(e)).Inc()
		}
	}
}

func howEnded(e state.WorkloadEvent) string {
	switch {
	case e.Kind == state.EventStartFailed:
		return endedUnstarted
	case e.Kind == state.EventStopped && e.Cause == endedByLease:
		return endedByLease
	case e.Kind == state.EventStopped:
		return endedByOrder
	case e.Cause == "reboot":
		return endedReboot
	case e.Cause == "oom":
		return endedOOM
	case e.Quit != nil && e.Quit.Refused != "":
		return endedRefused
	case e.Job != 0 && e.Code == 0:
		return endedDone
	}
	return endedFailed
}

// collectFailing counts the devices that a person should look at.
func (m *Metrics) collectFailing(gauge gauges, v *state.View) {
	_, wall := part.Now(m.source, v)
	count := map[workload.Code]int{}
	for _, d := range v.Devices.All() { // sums: order does not matter
		if d.Looping(wall) {
			count[d.Failed.Reason(d.Failures).Code]++
		}
	}
	for _, code := range failingCodes {
		gauge(failingDesc, float64(count[code]), string(code))
	}
}
