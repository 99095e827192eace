//go:build real

package real

import (
	"regexp"
	"strings"
)

// installedCluster is a server, two nodes and a laptop, set up by the manual's commands.
type installedCluster struct {
	server, laptop *host
	nodes          []*host
}

// bootCluster starts the cluster's blank machines, with a Python environment at /srv/python.
func bootCluster(h *home, python string) *installedCluster {
	h.t.Helper()
	hosts := bootAll(h, map[string]string{"/srv/python": python}, "s1", "n1", "n2", "laptop")
	return &installedCluster{server: hosts["s1"], nodes: []*host{hosts["n1"], hosts["n2"]}, laptop: hosts["laptop"]}
}

// install sets the cluster up, with four simulated GPUs on each node.
func (c *installedCluster) install() { c.installWith(nil) }

// installWith adds flags to the commands by which the nodes join.
func (c *installedCluster) installWith(flags map[string]string) {
	var names []string
	for _, node := range c.nodes {
		names = append(names, node.name)
	}
	instructions := c.server.types("sluice cluster init --servers s1 --nodes " + strings.Join(names, ",") + " --cap 120kW")
	c.server.types("systemctl enable --now sluice-server")
	for _, node := range c.nodes {
		node.unitEnv = []string{"SLUICE_SIM=4xRTX 3080"}
		c.join(node, regexp.MustCompile(`sluice node join `+node.name+` .*`).FindString(instructions)+flags[node.name])
	}
	c.admitMember()
}

// join types a node's command to join, and starts its agent.
func (c *installedCluster) join(node *host, command string) {
	node.types(command, "systemctl enable --now sluice-agent")
	c.server.await("root", "sluice node list", node.name+" .*ready")
}

// admitMember lets the laptop's user submit jobs of the default tenant.
func (c *installedCluster) admitMember() {
	c.logIn("member --role submitter --tenant default --life 90d")
}

// logIn invites a person, given as the arguments of `sluice token person`, and accepts that on the laptop.
func (c *installedCluster) logIn(person string) {
	login := c.server.types("sluice token person " + person + " --bind --invite")
	c.laptop.shell("member", regexp.MustCompile(`sluice login \S+`).FindString(login))
}
