package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// workloadCounters count the starts and ends that nodes report. Only the leader counts.
type workloadCounters struct{ starts, ends *prometheus.CounterVec }

var failingDesc = newDesc("devices_failing", "Devices whose mining has failed twice in a row or more, or that refuse to be steered.", "reason")

// failingCodes are the values of the label "reason" of sluice_devices_failing. Each always has a series, as an
// alert on a missing series never fires.
var failingCodes = []workload.Code{workload.CodeCrashLoop, workload.CodeStartFailed, workload.CodeLoginRefused, workload.CodeOrderRefused, workload.CodeOOM}

// These labels say how a workload ended.
const (
	endedByOrder   = "order"
	endedByLease   = "lease"
	endedDone      = "done"   // A job exited with code 0.
	endedFailed    = "failed" // The workload exited by itself.
	endedOOM       = "out_of_memory"
	endedReboot    = "reboot"
	endedRefused   = "refused" // The device refused to be controlled.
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

// CountWorkloads counts the starts and ends among a node's committed events. It skips events with sequence
// numbers up to lastSeq, which the node has sent before.
func (m *Metrics) CountWorkloads(lastSeq uint64, events []state.WorkloadEvent) {
	for _, e := range events {
		use := string(workload.Mining)
		if e.Job != 0 {
			use = string(workload.Training)
		}
		switch {
		case e.Seq <= lastSeq:
		case e.Kind == state.EventStarted && e.Note != workload.KeptRunning:
			m.workloads.starts.WithLabelValues(use).Inc()
		case e.Kind == state.EventStopped || e.Kind == state.EventExited || e.Kind == state.EventStartFailed:
			m.workloads.ends.WithLabelValues(use, endLabel(e)).Inc()
		}
	}
}

func endLabel(e state.WorkloadEvent) string {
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

// collectFailing counts the devices that need a person's attention.
func (m *Metrics) collectFailing(gauge gaugeFunc, sums *metering.Summary) {
	_, wall := part.Now(m.source, sums.View)
	count := map[workload.Code]int{}
	for _, d := range sums.Suspects {
		if d.NeedsAttention(wall) {
			count[d.Failed.Reason(d.Failures).Code]++
		}
	}
	for _, code := range failingCodes {
		gauge(failingDesc, float64(count[code]), string(code))
	}
}
