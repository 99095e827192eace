package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

func TestOnlyTheNodesOwnMachineReboots(t *testing.T) {
	for _, test := range []struct {
		name          string
		clone         string // This hardware was seen beside the node, under the boot "seen".
		boot          workload.BootID
		hardware      string
		idle, refused bool
	}{
		{name: "a reboot", boot: "new", hardware: "own"},
		{name: "a reboot into an older agent", boot: "new"},
		{name: "a reboot beside a clone", clone: "other", boot: "new", hardware: "own"},
		{name: "other hardware while a job may run", boot: "new", hardware: "other", refused: true},
		{name: "a new board in an idle node", boot: "new", hardware: "other", idle: true},
		{name: "a known clone", clone: "own", boot: "seen", hardware: "own", idle: true, refused: true},
		{name: "a known clone after its reboot", clone: "other", boot: "new", hardware: "other", idle: true, refused: true},
		{name: "the node or its perfect clone", clone: "own", boot: "new", hardware: "own", refused: true},
		{name: "the same without a job", clone: "own", boot: "new", hardware: "own", idle: true},
	} {
		c, _ := busyNode(t, SchemaVersion)
		c.register("n2", 1)
		node := c.s.Nodes.At("n1")
		if test.idle {
			node = c.s.Nodes.At("n2")
		}
		node.Host.Hardware = "own"
		c.s.putNode(node)
		if test.clone != "" {
			c.do(Command{Clone: &CloneSeen{Node: node.ID, Boot: "seen", Host: Host{Hardware: test.clone}}})
		}
		c.s.applyNode(NodeRegistered{Node: node.ID, Boot: test.boot, Host: Host{Hardware: test.hardware}})
		if got := c.s.Nodes.At(node.ID).Boot != test.boot; got != test.refused {
			t.Errorf("%s: got refused %t, want %t", test.name, got, test.refused)
		}
	}
}

func TestACloneWithItsOwnNameIsForgotten(t *testing.T) {
	c, _ := busyNode(t, SchemaVersion)
	c.do(Command{Clone: &CloneSeen{Node: "n1", Boot: "a"}})
	c.do(Command{Clone: &CloneSeen{Node: "n1", Boot: "b"}})
	c.do(Command{Node: &NodeRegistered{Node: "n2", Boot: "a"}})
	if got := c.s.Clones; len(got) != 1 || got[0].Boot != "b" {
		t.Errorf("got the clones %v, want only b", got)
	}
}

func TestASharedTokenAdmitsNewNamesUntilItIsUsedUp(t *testing.T) {
	c, _ := busyNode(t, SchemaVersion)
	c.do(Command{Token: &TokenIssued{ID: "t", Hash: "h", Role: "agent", Uses: 2, Expires: c.s.Wall + oneHour}})
	for _, use := range []struct {
		name, key  string
		late, want bool
	}{
		{name: "n1", key: "k"},
		{name: "a", key: "k", want: true},
		{name: "a", key: "other"},
		{name: "b", key: "k", want: true},
		{name: "c", key: "k"},
		{name: "a", key: "k", want: true},
		{name: "a", key: "k", late: true},
	} {
		if use.late {
			c.s.Wall += 2 * oneHour
		}
		r := c.s.applyConsume(TokenConsumed{ID: "t", Hash: "h", Name: use.name, Key: use.key})
		if got := r.Role != ""; got != use.want {
			t.Errorf("%+v: got admitted %t", use, got)
		}
	}
}

func TestAnAgentCountsAsOldUntilItReportsAfterTheRaise(t *testing.T) {
	c, _ := busyNode(t, Version12)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion, Keep: true}})
	runs := []workload.Run{{}, {Secrets: []string{"key"}}, {Code: "digest"}, {Setup: "make"}}
	for newest, agent := range []AgentVersion{0, Version10, Version12, Version13} { // 0 reports nothing.
		c.do(Command{Devices: &DevicesChanged{Node: "n1", Agent: agent}})
		for i, run := range runs {
			if got := c.s.CanRun(c.s.Nodes.At("n1").Agent, &Job{Spec: workload.Spec{Run: run}}); got != (i <= newest) {
				t.Errorf("agent %d, %+v: got %t, want %t", agent, run, got, !got)
			}
		}
	}
}

func TestAPlanFromBeforeTheRaiseStartsNothingOnAnOldAgent(t *testing.T) {
	c, _ := busyNode(t, Version12)
	job := c.submit("folder", 1, func(s *workload.Spec) { s.Run.Secrets = []string{"key"} })
	plan := Plan{Basis: c.s.Index, Starts: []Start{{Group: 1, Job: job, Devices: c.seats("n1/0")}}}
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion, Keep: true}})
	c.s.applyPlan(plan)
	if got := c.s.Jobs.At(job).Phase; got != workload.Queued {
		t.Errorf("got a job that is %s, want %s", got, workload.Queued)
	}
}

func TestANewClusterChoosesEarlierBehaviours(t *testing.T) {
	for keys, want := range map[string][4]bool{
		"currency: USD":                            {false, false, true, true},
		"behaveAs: preview-4":                      {false, false, true, false},
		"behaveAs: preview-3":                      {false, true, true, false},
		"behaveAs: preview-2":                      {true, true, false, false},
		"behaveAs: preview-1, retire: [swagger-2]": {false, true, false, false},
	} {
		docs, err := config.Parse("", []byte("{kind: Cluster, name: default, "+keys+"}"))
		if err != nil {
			t.Fatal(err)
		}
		s := &State{Schema: SchemaVersion, Founded: SchemaVersion, Policy: config.NewSet(docs...)}
		got := [4]bool{s.Keeps(legacy.Swagger2), s.Rules().Keeps(legacy.FirstOfArray), s.Rules().BindingsByDefault, s.BeganWith(FeatureJobFiles)}
		if got != want {
			t.Errorf("%s: got %v for Swagger 2, first of array, bindings and job files, want %v", keys, got, want)
		}
	}
}

func TestANodeKeepsOneRecordOfEachOfItsNewestClones(t *testing.T) {
	c := founded(t)
	seen := func(node workload.NodeID, boot workload.BootID) Command {
		return Command{Clone: &CloneSeen{Node: node, Boot: boot, Host: Host{Hardware: string(boot)}}}
	}
	c.refuses("not running on another", seen("x", "0"))
	c.refuses("not running on another", seen("a", "boot-1"))
	c.do(seen("b", "0"))
	c.do(seen("a", "0"))
	c.do(seen("a", "0"))
	expect.Equal(t, "records", len(c.s.Clones), 2)
	for i := range maxClones {
		c.do(seen("a", workload.BootID(fmt.Sprint(i+1))))
	}
	expect.Equal(t, "records at the limit", len(c.s.Clones), 1+maxClones)
	_, known := c.s.CloneOf(NodeRegistered{Node: "a", Boot: "0"})
	expect.Equal(t, "the oldest is known", known, false)
	expect.Equal(t, "active after two missed entries", c.s.Clones[0].Active(c.at.Add(2*CloneLogEvery)), false)
}

func TestACloneDoesNotShutOutOtherMachines(t *testing.T) {
	c := founded(t)
	c.running(onAB)
	c.do(Command{Clone: &CloneSeen{Node: "a", Boot: "copy"}})
	for name, n := range map[string]NodeRegistered{
		"the node's own boot":   {Node: "a", Boot: "boot-1"},
		"another node's reboot": {Node: "b", Boot: "boot-2"},
		"a first digest":        {Node: "b", Boot: "boot-2", Host: Host{Hardware: "h"}},
	} {
		expect.Equal(t, name, c.s.CheckMachine(n), nil)
	}
	c.do(Command{Node: &NodeRegistered{Node: "d", Boot: "copy"}})
	expect.Equal(t, "clones once it has its own name", len(c.s.Clones), 0)
}
