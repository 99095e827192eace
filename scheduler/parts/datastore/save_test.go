package datastore

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// as returns the context of a user who has a role in the whole cluster.
func (r *rig) as(name string, role identity.Role) context.Context {
	r.state.Apply(r.state.Index+1, state.Command{Bearer: &state.BearerIssued{ID: name, Hash: name, Name: name, Roles: []string{string(role)}}})
	binding := config.Document{Kind: config.KindRoleBinding, Name: name, RoleBinding: &config.RoleBinding{Role: string(role), Subjects: []string{name}}}
	r.state.Policy = r.state.Policy.With(config.Edit{Put: &binding})
	return identity.WithCaller(r.t.Context(), identity.Caller{Name: name, TokenID: name, Roles: []identity.Role{role}})
}

// save stores a folder whose files come in the given order, and counts the readings of its archive.
// With fullDisk, the disk has no room while the files are sorted.
func (r *rig) save(ctx context.Context, fullDisk bool, names ...string) (version string, reads int, _ error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	expect.NoError(r.t, w.WriteHeader(&tar.Header{Name: "out", Typeflag: tar.TypeDir}))
	for _, name := range names {
		expect.NoError(r.t, w.WriteHeader(&tar.Header{Name: "out/" + name, Size: int64(len(name))}))
		w.Write([]byte(name))
	}
	expect.NoError(r.t, w.Close())
	set, err := r.store.SaveSet(ctx, state.SetName{Tenant: "default", Name: "saved"}, func(use func(io.Reader) error) error {
		reads++
		if fullDisk && reads == 2 {
			defer func(free int64) { r.free = free }(r.free)
			r.free = 0
		}
		return use(bytes.NewReader(archive.Bytes()))
	})
	return set.GetVersion(), reads, err
}

func TestASavedSetIsSortedOnDiskOnlyIfThereIsRoom(t *testing.T) {
	r := newRig(t)
	ctx := r.as("ann", identity.Submitter)
	inOrder, _, err := r.save(ctx, false, "a", "b")
	expect.NoError(t, err)
	sorted, reads, err := r.save(ctx, false, "b", "a")
	expect.NoError(t, err)
	expect.Equal(t, "version and readings with room", []any{sorted, reads}, []any{inOrder, 2})
	left, err := os.ReadDir(r.store.folder.path(incomingDir))
	expect.NoError(t, err)
	expect.Equal(t, "files left behind", len(left), 0)

	_, reads, err = r.save(ctx, true, "d", "c")
	expect.Equal(t, "error and readings without room", []any{err, reads}, []any{nil, 3})
}

func TestOnlyItsOwnerOrAnOperatorReplacesASet(t *testing.T) {
	r := newRig(t)
	for _, step := range []struct {
		name    string
		role    identity.Role
		allowed bool
	}{{"ann", identity.Submitter, true}, {"bob", identity.Submitter, false}, {"ann", identity.Submitter, true}, {"olga", identity.Operator, true}} {
		_, _, err := r.save(r.as(step.name, step.role), false, "a")
		if (err == nil) != step.allowed || (err != nil && !strings.Contains(err.Error(), "belongs to ann")) {
			t.Errorf("%s: got %v, want allowed: %t", step.name, err, step.allowed)
		}
	}
}
