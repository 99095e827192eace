package datastore

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var images = state.SetName{Tenant: "default", Name: "images"}

// undelete undoes the last deletion, and returns the versions whose pieces are gone.
func (r *rig) undelete() (gone string, _ error) {
	back, names, err := r.store.stillStored(r.t.Context(), r.state.Data.FindDeleted(images, ""), 0)
	expect.NoError(r.t, err)
	change, err := r.store.planUndeletion(r.t.Context(), r.View(), back)
	if err == nil {
		err = r.store.record(r.t.Context(), state.DataChanged{Undelete: change})
	}
	return strings.TrimSpace(strings.Join(names, "")), err
}

func TestAServerPurgesNothingThatWasUndeleted(t *testing.T) {
	r := newRig(t)
	bytes := r.state.Data.SetBytes("default")
	r.deleteSet()
	r.expectPieces("after the deletion", 4)
	_, err := r.undelete()
	expect.NoError(t, err)
	r.free = 0
	r.store.yieldDeleted(t.Context())
	r.expectPieces("on a full disk", 4)
	r.expectVersions("afterwards", "ab", "ac", "ad")
	expect.Equal(t, "bytes in the share", r.state.Data.SetBytes("default"), bytes)
}

func TestALostPieceLeavesNoUndeletedOneToBePurged(t *testing.T) {
	r := newRig(t)
	r.deleteSet()
	r.expectPieces("after the deletion", 4)
	_, err := r.undelete()
	expect.NoError(t, err)
	expect.NoError(t, os.Remove(r.fileOf("b")))
	r.expectDamaged("without a piece", "ab")
	r.free = 0
	r.store.yieldDeleted(t.Context())
	r.expectPieces("on a full disk", 3)
}

func TestOnlyWholeVersionsComeBack(t *testing.T) {
	r, began := newRig(t), time.Now()
	r.deleteSet()
	expect.NoError(t, os.Remove(r.fileOf("c")))
	listed := r.store.describeDeleted(t.Context(), r.View(), func(workload.TenantName) bool { return true })
	if got := len(listed); got != 2 && time.Since(began) < countTimeout {
		t.Errorf("got %d deleted versions in the list, want the 2 whole ones", got)
	}
	gone, err := r.undelete()
	expect.Equal(t, "the gone versions and the error", []any{gone, err}, []any{"images@ac", nil})
	r.expectVersions("afterwards", "ab", "ad")
}

func TestAnUndeletionStaysWithinHalfOfTheRoom(t *testing.T) {
	r := newRig(t)
	documents, err := config.Parse("policy", []byte("{kind: Tenant, name: red}\n---\n{kind: Tenant, name: blue}"))
	expect.NoError(t, err)
	r.state.Policy = config.NewSet(documents...)
	r.deleteSet()
	_, err = r.undelete()
	expect.Equal(t, "four pieces of five", workload.KindOf(err), workload.Exhausted)
	r.free += 3 * pieceSize
	_, err = r.undelete()
	expect.NoError(t, err)
}

func TestOnlyWhoCouldHaveDeletedASetUndeletesIt(t *testing.T) {
	r := newRig(t)
	_, _, err := r.save(r.as("ann", identity.Submitter), false, "a")
	expect.NoError(t, err)
	expect.NoError(t, r.store.record(t.Context(), state.DataChanged{Delete: &state.SetDeleted{Tenant: "default", Name: "saved"}}))
	for name, want := range map[string]string{"ann": "<nil>", "bob": "the data set saved belonged to ann"} {
		ctx := r.as(name, identity.Submitter)
		_, err := undeletionTarget(ctx, r.View(), &sluicev1.UndeleteDataSetRequest{Name: "saved"})
		expect.Equal(t, name, fmt.Sprint(err), want)
	}
}
