package doctor

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func (c Checkup) checkNodes(nodes []*sluicev1.Node) {
	var silent, fenced, degraded []string
	reportDrivers := c.Advise // Weak isolation alone is a matter of setup.
	nodes = slices.DeleteFunc(slices.Clone(nodes), vacated)
	for _, n := range nodes {
		switch n.GetState() {
		case "unknown":
			silent = append(silent, n.GetId())
		case "fenced":
			fenced = append(fenced, n.GetId())
		}
		for _, d := range n.GetDrivers() {
			if s := workload.DriverState(d.GetState()); s != workload.DriverOK && s != workload.DriverAbsent && s != workload.DriverNotBuilt {
				degraded = append(degraded, n.GetId()+" ("+display.Driver(d.GetDriver(), d.GetState(), d.GetDevices(), d.GetText(), d.GetNext())+")")
				if d.GetDriver() != incident.Isolation {
					reportDrivers = c.Warn
				}
			}
		}
	}
	if len(silent) > 0 {
		c.Warn("nodes", "run sluice doctor on them; sluice node fence is only for a machine that you have seen powered off", "offline: %s", display.FirstFew(silent))
	}
	if len(fenced) > 0 {
		c.Warn("nodes", "boot them, or reboot those that still run", "fenced: %s", display.FirstFew(fenced))
	}
	if len(degraded) > 0 {
		reportDrivers("drivers", "sluice node show NODE", "%s", display.FirstFew(degraded))
	}
	if len(silent)+len(fenced)+len(degraded) == 0 {
		c.OK("nodes", "all %d answer, and their drivers work", len(nodes))
	}
}

// vacated reports whether a node's owner has drained it, so that it may be silent or lack its driver.
func vacated(n *sluicev1.Node) bool {
	return slices.ContainsFunc(n.GetDrivers(), func(d *sluicev1.NodeDriver) bool { return d.GetDriver() == workload.CheckVacated })
}

// OldAgents names the nodes whose agent is of another version than a server.
func OldAgents(nodes []*sluicev1.Node, serverVersion string) (old []string) {
	for _, n := range nodes {
		differs := n.GetVersion() != "" && serverVersion != "" && n.GetVersion() != serverVersion
		if differs || n.GetAgentOutdated() {
			old = append(old, n.GetId()+" ("+n.GetVersion()+")")
		}
	}
	return old
}

func (c Checkup) checkAgents(nodes []*sluicev1.Node, serverVersion string) {
	if old := OldAgents(nodes, serverVersion); len(old) > 0 {
		c.Advise("agents", "upgrade these agents: an old agent cannot run every job", "these agents have another version than the server: %s", display.FirstFew(old))
	}
}

func (c Checkup) checkQuarantinedDevices(gpus []*sluicev1.Gpu) {
	var out []string
	for _, g := range gpus {
		if g.GetUse() == string(workload.Quarantined) || g.GetHealth() == string(workload.InQuarantine) {
			out = append(out, g.GetId())
		}
	}
	if len(out) > 0 {
		c.Warn("devices", "sluice explain gpu DEVICE", "in quarantine: %s", display.FirstFew(out))
		return
	}
	c.OK("devices", "none of %d devices is in quarantine", len(gpus))
}
