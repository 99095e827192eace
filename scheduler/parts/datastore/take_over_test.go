package datastore

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// duePieces sweeps the bucket, and counts the pieces that wait for their removal.
func (r *rig) duePieces() int64 {
	_, err := r.store.Sweep(r.t.Context(), true)
	expect.NoError(r.t, err)
	return r.store.ofBucket.deleted.bytes() / pieceSize
}

func TestARestoredClusterCleansAnEarlierPrefixOnlyAfterATakeOver(t *testing.T) {
	r := newRig(t)
	r.moveToBucket()
	takeOver := func() error {
		_, err := service{Store: r.store}.TakeOverStore(t.Context(), &sluicev1.TakeOverStoreRequest{})
		return wire.FromStatus(err)
	}
	restore := func() {
		r.state.Revive(r.state.Wall, 0)
		expect.NoError(t, r.store.Prepare(t.Context()))
	}
	expect.NoError(t, r.store.Prepare(t.Context()))
	expect.Equal(t, "a take-over without a restore", workload.KindOf(takeOver()), workload.Conflict)
	restore()
	oldest := r.state.Data.Sets[images.SetKey()].Versions[0].Tree.Version()
	expect.NoError(t, r.store.record(t.Context(), state.DataChanged{Delete: &state.SetDeleted{SetName: images, Version: oldest}}))
	expect.Equal(t, "due pieces before the take-over", r.duePieces(), 0)

	expect.NoError(t, takeOver())
	expect.Equal(t, "due pieces of the deleted version", r.duePieces(), 1)
	r.deleteSet()
	expect.Equal(t, "due pieces of the deleted set", r.duePieces(), 4)

	restore()
	expect.Equal(t, "due pieces in a rehearsal from this cluster's backup", r.duePieces(), 0)
}
