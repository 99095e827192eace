package part

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Maintenance describes why a node takes no new jobs, or soon will not. It returns nil for a working
// node.
func Maintenance(v *state.View, n state.Node, wall workload.Instant) *sluicev1.NodeMaintenance {
	why, closed := v.NodeClosed(n, wall)
	d := n.Drain
	if !closed && d == nil {
		return nil
	}
	m := &sluicev1.NodeMaintenance{Node: string(n.ID)}
	for _, id := range v.JobsOn(n) {
		m.Jobs = append(m.Jobs, id.String())
	}
	if d == nil {
		m.State, m.Reason = "closed", "jobs fail there quickly"
		if i := slices.IndexFunc(n.Drivers, workload.DriverStatus.BlocksJobs); i >= 0 {
			m.Reason = n.Drivers[i].Driver + ": " + n.Drivers[i].Text
		}
		m.Text = "takes no new job: " + why.Sentence("")
		return m
	}
	step, others := v.StepOf(n), v.OthersOn(n)
	idle := "nothing runs there"
	if slices.ContainsFunc(n.Devices, func(id workload.DeviceID) bool { return !v.Devices.At(id).Local() }) {
		idle += ", but a drain stops no network ASIC"
	}
	if others != "" {
		idle = "only work that Sluice did not start runs there: " + others
	}
	moving, staying := v.JobsWithFilesOn(n)
	m.State, m.Reason, m.By, m.SinceMs, m.DeadlineMs = string(step), d.Reason, d.By, int64(d.Since), int64(d.Deadline)
	m.Returns, m.Reboot, m.Update = d.Serviced() && !d.Stay, d.Reboot, d.Update
	switch {
	case step == workload.StepWaiting:
		m.Text = "works on until its turn"
	case step == workload.StepDraining && len(m.Jobs) > 0:
		m.Text = "waits for job " + strings.Join(m.Jobs, ", ")
	case step == workload.StepDraining && others != "" && !d.Force:
		m.Text = "waits for work that Sluice did not start: " + others + "; a drain with --force does not"
	case step == workload.StepDraining && len(moving) > 0 && !d.Serviced():
		m.Text = "has the only copy of the files of job " + listJobs(moving) + " until another node has room; a job on hold waits for this node instead"
	case step == workload.StepDraining:
		m.Text = "its miners stop"
	case step == workload.StepDrained && d.Serviced():
		m.Text = "its agent has not begun yet; an agent of an older release cannot"
	case step == workload.StepDrained && len(staying) > 0:
		m.Text = idle + "; keep its disk, which has the only copy of the files of job " + listJobs(staying)
	case step == workload.StepDrained:
		m.Text = idle
	default:
		m.Text = d.Text
	}
	if n.Silent {
		m.Text += "; the node is offline"
	}
	return m
}

func listJobs(ids []workload.JobID) string {
	var names []string
	for _, id := range ids {
		names = append(names, id.String())
	}
	return strings.Join(names, ", ")
}
