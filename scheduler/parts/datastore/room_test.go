package datastore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

const pieceSize = 100_000

var rigDisk = workload.Disk{Size: 1 << 40}

// rig is one server, whose disk has so many bytes free without the store's pieces.
type rig struct {
	Cluster
	t     *testing.T
	state *state.State
	store *Store
	free  int64
}

func (r *rig) View() *state.View                         { return r.state.View() }
func (r *rig) WaitApplied(context.Context, uint64) error { return nil }

func (r *rig) CaughtUp(context.Context) error { return nil }

func (r *rig) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	result := r.state.Apply(r.state.Index+1, c)
	return r.state.Index, result, result.Err()
}

type alone struct{ copier.Cluster }

func (alone) OtherMembers() []part.Member { return nil }

// newRig has room for five pieces, and three versions with four.
func newRig(t *testing.T) *rig {
	r := &rig{t: t, state: state.New(), free: rigDisk.StoreFloor() + 5.5*pieceSize}
	r.state.Apply(1, state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	r.store = New(part.Env{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)}, r, copier.New(part.Env{}, alone{}), part.Fixed(Location{}))
	r.store.StatDisk = r.statDisk
	expect.NoError(t, r.store.Prepare(t.Context()))
	for _, content := range []string{"ab", "ac", "ad"} {
		r.upload(content)
	}
	return r
}

func (r *rig) statDisk(dir string) (workload.Disk, error) {
	d := workload.Disk{Size: rigDisk.Size, Free: r.free}
	_, err := part.StatDisk(dir)
	filepath.Walk(string(r.store.folder), func(_ string, info fs.FileInfo, _ error) error {
		if info != nil && !info.IsDir() { // A piece in transit may be gone already.
			d.Free -= info.Size()
		}
		return nil
	})
	return d, err
}

func (r *rig) open(name string) state.Upload {
	set := state.SetName{Tenant: "default", Name: name}
	expect.NoError(r.t, r.store.record(r.t.Context(), state.DataChanged{Open: &set}))
	return r.state.Data.Uploads[r.state.Data.SetDir(set)]
}

func (r *rig) put(u state.Upload, data []byte) pieces.Piece {
	p := pieces.Piece{ID: pieces.ID{Upload: u.Upload, Digest: sha256.Sum256(data)}, Size: int64(len(data))}
	usable, err := r.store.usable(r.t.Context(), u)
	expect.NoError(r.t, err)
	for stored := range usable {
		if stored.Digest == p.Digest {
			return stored
		}
	}
	expect.NoError(r.t, r.store.putOnMajority(r.t.Context(), u.Dir, p, writing(data)))
	return p
}

// upload stores a version with a piece for each letter of its name.
func (r *rig) upload(content string) {
	u, manifest := r.open("images"), pieces.Manifest{}
	r.store.verifyOnlyCopy(r.t.Context(), u)
	for _, letter := range content {
		manifest = append(manifest, r.put(u, []byte(strings.Repeat(string(letter), pieceSize))))
	}
	c, err := r.store.verify(r.t.Context(), u, r.put(u, manifest.Encode()).Digest.String())
	expect.NoError(r.t, err)
	c.Tree.Content = fmt.Sprintf("%-12s", content) // A version has so many digits.
	expect.NoError(r.t, r.store.record(r.t.Context(), state.DataChanged{Finish: &c}))
}

func (r *rig) expectVersions(when string, want ...string) {
	r.t.Helper()
	var got []string
	for _, v := range r.state.Data.Sets["default/images"].Versions {
		got = append(got, strings.TrimSpace(v.Tree.Content))
	}
	expect.Equal(r.t, "versions "+when, got, want)
}

func TestAFullDiskRefusesAnUploadAndDeletesNoVersion(t *testing.T) {
	r := newRig(t)
	open := func(name string, count int64) error {
		_, err := r.store.checkUpload(t.Context(), r.open(name), &sluicev1.OpenUploadRequest{MissingBytes: count * pieceSize}, nil)
		return err
	}
	large := open("large", 2)
	got := []bool{large != nil, open("fitting", 1) != nil, open("parallel", 1) != nil}
	expect.Equal(t, "refusals of a large, a fitting and a parallel upload", got, []bool{true, false, true})
	expect.Equal(t, "open uploads", len(r.state.Data.Uploads), 1)
	if hint := strings.Join(strings.Fields(workload.NextOf(large)), " "); !strings.Contains(hint, "images@ab , images@ac ;") {
		t.Errorf("got the hint %q, want one that names the two older versions", hint)
	}
	r.free -= pieceSize
	expect.Equal(t, "a piece's error", workload.KindOf(r.store.makeRoom(t.Context(), pieceSize)), workload.Exhausted)
	r.free = 0
	r.store.yieldDeleted(t.Context())
	r.expectVersions("on a full disk", "ab", "ac", "ad")
	r.expectPieces("on a full disk", 4)
}

func TestARefusalNamesNoVersionOfAnotherTenant(t *testing.T) {
	r := newRig(t)
	full := r.store.fits(100 * pieceSize)
	expect.Equal(t, "the hint", workload.NextOf(withDeletable(full, r.View(), "other")), workload.NextOf(full))
}

func TestAPieceStopsWhenTheDiskFillsMeanwhile(t *testing.T) {
	r := newRig(t)
	err := r.store.folder.put("dir", pieces.Piece{Size: pieceSize}, r.store.fits, func(w io.Writer) error {
		r.free -= pieceSize
		_, err := w.Write(make([]byte, pieceSize))
		return err
	})
	expect.Equal(t, "the error", workload.KindOf(err), workload.Exhausted)
}
