package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyATokenForANamedNodeAtASitePlacesThatNode(t *testing.T) {
	f, op := withUsers(t)
	for _, req := range []*sluicev1.IssueTokenRequest{
		{Kind: "node", Name: "n01"}, {Kind: "server", Name: "s2", Site: "hall-1"}, {Kind: "node", Site: "hall-1"}, {Kind: "node", Name: "n02", Site: "hall-1"},
	} {
		_, err := op.IssueToken(as(t, "ada", identity.Admin), req)
		expect.NoError(t, err)
	}
	expect.Equal(t, "placed nodes", f.View().Placed, map[workload.NodeID]state.NodePlaced{"n02": {Node: "n02", Site: "hall-1"}})
}
