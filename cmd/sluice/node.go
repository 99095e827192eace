package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/workload"
)

func nodeVerb(a *app) *cobra.Command {
	ls := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List nodes: state, devices by use, power",
		Args:    arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			return watchList(cmd.Context(), a, c, nodeList(a), func() ([]*sluicev1.Node, error) {
				resp, err := c.ListNodes(cmd.Context(), &sluicev1.ListNodesRequest{})
				return resp.GetNodes(), err
			})
		},
	}
	a.addListFlags(ls)
	a.addWatchFlag(ls)
	show := &cobra.Command{
		Use:   "show NODE",
		Short: "Show one node and its devices",
		Args:  arguments("NODE"),
		RunE:  func(cmd *cobra.Command, args []string) error { return a.nodeShow(cmd.Context(), args[0]) },
	}
	return a.operator(noun("node", "Set up, list, drain, fence and remove nodes", ls, show, nodeJoinVerb(a),
		nodeDrainVerb(a), nodeWaitVerb(a), nodeResumeVerb(a), nodeMoveVerb(a), nodeFenceVerb(a), nodeRemoveVerb(a)))
}

func nodeList(a *app) list[*sluicev1.Node] {
	type node = *sluicev1.Node
	return list[node]{
		noun: "nodes",
		name: func(n node) string { return n.GetId() },
		columns: []column[node]{
			{name: "id", head: "ID", cell: node.GetId},
			{name: "site", head: "SITE", cell: node.GetSite},
			{name: "hall", head: "HALL", cell: node.GetHall},
			{name: "state", head: "STATE", cell: nodeState, raw: node.GetState, colour: func(n node) colour { return useColour(nodeState(n)) }},
			{name: "devices", head: "DEVICES", num: func(n node) int64 { return n.GetDevices().GetTotal() }},
			{name: "training", head: "TRAINING", num: func(n node) int64 { return n.GetDevices().GetTraining() }},
			{name: "mining", head: "MINING", num: func(n node) int64 { return n.GetDevices().GetMining() }},
			{name: "parked", head: "PARKED", num: func(n node) int64 { return n.GetDevices().GetParked() }},
			{name: "watts", head: "POWER W", num: node.GetWatts, cell: func(n node) string { return drawn(n.GetWatts(), n.GetWattsEstimated()) }},
			{name: "seen", head: "HEARD", cell: func(n node) string { return a.ago(n.GetLastSeenMs()) }, raw: func(n node) string { return stamp(n.GetLastSeenMs()) }},
			{name: "sim", head: "SIM", cell: func(n node) string { return simMark(n.GetSim()) }, raw: func(n node) string { return strconv.FormatBool(n.GetSim()) }},
			{name: "rack", head: "RACK", wide: true, cell: node.GetRack},
			{name: "version", head: "VERSION", wide: true, cell: node.GetVersion},
			{name: "address", head: "ADDRESS", wide: true, cell: node.GetAddress},
		},
	}
}

// nodeState is for people: a node that is heard shows what keeps it from work, and one that
// reboots shows why it is not heard.
func nodeState(n *sluicev1.Node) string {
	if m := n.GetMaintenance(); m != nil && (n.GetState() == "ready" || m.GetState() == string(workload.StepRebooting)) {
		return m.GetState()
	}
	return n.GetState()
}

// driverWords says how a driver fares and what to do about it.
func driverWords(driver, state string, devices int64, text, next string) string {
	s := fmt.Sprintf("%s %s, %d devices", driver, state, devices)
	if driver == workload.CheckSite || driver == workload.CheckDisk || driver == workload.CheckCDI {
		s = driver + " " + state
	}
	if text != "" {
		s += ": " + text
	}
	if next != "" && state != string(workload.DriverAbsent) {
		s += "; " + next
	}
	return s
}

// ago shows how long ago an instant of the real clock was. A server's clock may
// be a little ahead of ours.
func (a *app) ago(ms int64) string {
	if ms == 0 {
		return "not yet"
	}
	return span(max(0, a.now().UnixMilli()-ms)) + " ago"
}

func (a *app) nodeShow(ctx context.Context, id string) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	nodes, err := c.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	if err != nil {
		return err
	}
	var node *sluicev1.Node
	var known []string
	for _, n := range nodes.GetNodes() {
		known = append(known, n.GetId())
		if n.GetId() == id {
			node = n
		}
	}
	if node == nil {
		e := workload.Errorf(workload.NotFound, "there is no node %q", id)
		if near := nearest(id, known); near != "" {
			return e.Hint("did you mean %q?", near)
		}
		return e.Hint("sluice node list")
	}
	if !a.forPeople() {
		return showOne(a, node, (*sluicev1.Node).GetId, nil)
	}
	gpus, err := c.ListGpus(ctx, &sluicev1.ListGpusRequest{Node: id})
	if err != nil {
		return err
	}
	l := &lines{a: a}
	l.add("node", "%s  %s%s", node.GetId(), node.GetState(), simWords(node.GetSim()))
	if m := node.GetMaintenance(); m != nil {
		l.add("work", "%s", a.maintenanceWords(m))
		if m.GetBy() != "" {
			l.add("drain", "%s, ordered by %s", clean(m.GetReason()), clean(m.GetBy()))
		}
	}
	l.add("place", "%s / %s / %s", dash(node.GetSite()), dash(node.GetHall()), dash(node.GetRack()))
	l.add("agent", "%s at %s, heard %s", dash(node.GetVersion()), dash(node.GetAddress()), a.ago(node.GetLastSeenMs()))
	if m, err := c.ListIncidents(ctx, &sluicev1.ListIncidentsRequest{Node: id, Kind: string(incident.NodeClock)}); err == nil { // older servers know no such kind
		for _, i := range m.GetIncidents() {
			if i.GetKind() == string(incident.NodeClock) {
				l.add("clock", "%s; %s", i.GetText(), i.GetNext())
			}
		}
	}
	d := node.GetDevices()
	l.add("devices", "%d: %d training, %d mining, %d parked, %d other", d.GetTotal(), d.GetTraining(), d.GetMining(), d.GetParked(), d.GetOther())
	l.add("power", "%s", watts(node.GetWatts()))
	for _, s := range node.GetDrivers() {
		if s.GetDriver() == agent.IsolationDriver {
			l.add("isolation", "%s", clean(s.GetText()))
			continue
		}
		l.add("driver", "%s", driverWords(s.GetDriver(), s.GetState(), s.GetDevices(), s.GetText(), s.GetNext()))
	}
	l.print()
	fmt.Fprintln(a.out)
	currency := gpus.GetCurrency()
	return gpuList(a, &currency).show(a, gpus.GetGpus())
}
