package api

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheFilesOfAForgottenJobKeepTheirOwner(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	node := c.state.Nodes.At("n01")
	node.Forgotten = []state.ForgottenFiles{{Job: 7, Tenant: "red", Owner: "rita", Bytes: 5}}
	c.state.Nodes.Put(node.ID, node)
	c.must(state.Command{Noted: &state.DeedNoted{}})
	j, err := c.op.(*operator).storageTarget(c.rita, identity.Control, "7", "")
	expect.NoError(t, err)
	expect.Equal(t, "the job", j, state.Job{ID: 7, Phase: workload.Cancelled, Actor: "rita", User: "rita", Spec: workload.Spec{Tenant: "red"},
		Stored: []state.StoredFiles{{Node: "n01", Bytes: 5}}})
	_, err = c.op.(*operator).storageTarget(c.bob, identity.Control, "7", "")
	expect.Equal(t, "for another tenant's user", kindOf(err), workload.NotFound)
}
