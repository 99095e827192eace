package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestADrainNeedsTheCommandsOfAllItsNodes(t *testing.T) {
	c := founded(t)
	drain := func(terms DrainTerms, nodes ...workload.NodeID) Command {
		return Command{Drain: &NodesDrained{Nodes: nodes, DrainTerms: terms}}
	}
	b := registration("b", 2)
	b.Abilities = &workload.MaintenanceAbilities{Reboot: true}
	c.do(Command{Node: b})
	c.do(Command{Devices: &DevicesChanged{Node: "c", Abilities: &workload.MaintenanceAbilities{}}})

	c.refuses("node b has no update command", drain(DrainTerms{Update: true, Reboot: true}, "a", "b"))
	c.refuses("node c has no reboot command", drain(DrainTerms{Reboot: true}, "a", "b", "c"))
	expect.Equal(t, "a is drained by a refused order", c.s.Nodes.At("a").Drained(), false)
	c.do(drain(DrainTerms{Reboot: true}, "b"))
	c.do(drain(DrainTerms{}, "c"))

	c.register("c", 2) // Its agent has gone back to a release that reports nothing.
	c.do(drain(DrainTerms{Update: true, Reboot: true}, "a", "c"))
}

func TestARefusedDrainCountsTheNodesThatLackACommand(t *testing.T) {
	c := founded(t)
	for _, node := range []workload.NodeID{"b", "c"} {
		c.do(Command{Devices: &DevicesChanged{Node: node, Abilities: &workload.MaintenanceAbilities{}}})
	}
	drain := &NodesDrained{Nodes: []workload.NodeID{"a", "b", "c"}, DrainTerms: DrainTerms{Update: true, Reboot: true}}
	c.refuses("node b has no update or reboot command (2 of the 3 nodes lack a command)", Command{Drain: drain})
}
