package datastore

import (
	"os"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// withSilent has another member, whose address nobody knows.
type withSilent struct{ copier.Cluster }

func (withSilent) OtherMembers() []part.Member { return []part.Member{{ID: "s2"}} }

func TestAPieceThatOnlyASilentServerMayHaveIsUnreachableAndNotLost(t *testing.T) {
	r := newRig(t)
	expectSweep := func(when string, others copier.Cluster, lost int, unreachable ...string) {
		t.Helper()
		r.store.copier = copier.New(part.Env{}, others)
		missing, err := r.store.Sweep(t.Context(), false)
		expect.NoError(t, err)
		expect.Equal(t, "lost versions "+when, len(missing), lost)
		expect.Equal(t, "unreachable "+when, r.store.unreachableNames(), unreachable)
	}
	expectSweep("with all pieces", withSilent{}, 0)
	expect.NoError(t, os.Remove(r.fileOf("b")))
	expectSweep("without a piece", withSilent{}, 0, "default's set images")
	_, err := r.store.listOnOthers(t.Context(), "dir", 0)
	expect.Equal(t, "error of a list", workload.KindOf(err), workload.Unavailable)
	expectSweep("once that server is removed", alone{}, 1)
	r.state.Data.Missing = []state.TreeID{state.IDOf(r.state.Data.Sets["default/images"].Versions[0].Tree)}
	expectSweep("after the loss is logged", withSilent{}, 1)
}
