package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestATokenForANameForgetsItsClonesAndIsSpent(t *testing.T) {
	c := founded(t)
	for _, node := range []workload.NodeID{"a", "b"} {
		c.do(Command{Clone: &CloneSeen{Node: node, Boot: "copy"}})
	}
	c.do(Command{Token: &TokenIssued{ID: "t", Name: "a", Expires: c.at}})
	use := Command{Consume: &TokenConsumed{ID: "t", Name: "a"}}
	c.do(use)
	expect.Equal(t, "clones", c.s.Clones, []Clone{{CloneSeen{Node: "b", Boot: "copy"}, c.at}})
	expect.Equal(t, "uses left", c.s.Tokens.At("t").UsesLeft(), 0)
	c.refuses("has been used", use)
}

func TestASharedTokenTakesNoServersOrRevokedNodesName(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Server: &ServerAnnounced{ID: "s1"}})
	c.do(Command{Remove: &NodeRemoved{Node: "x", Revoke: true}})
	for role, name := range map[string]string{"server": "s1", "node": "x"} {
		c.do(Command{Token: &TokenIssued{ID: role, Role: role, Uses: 9, Expires: c.at}})
		c.refuses("is taken", Command{Consume: &TokenConsumed{ID: role, Name: name}})
		keyless := Command{Consume: &TokenConsumed{ID: role, Name: "new"}}
		c.do(keyless)
		c.refuses("is taken", keyless)
	}
}
