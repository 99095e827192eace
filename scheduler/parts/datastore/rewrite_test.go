package datastore

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// storeResult gives the store a job's result with these files, from a node that is gone.
func (r *rig) storeResult(files map[string]string, withList bool) {
	dir := r.t.TempDir()
	for name, content := range files {
		expect.NoError(r.t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	root, err := os.OpenRoot(dir)
	expect.NoError(r.t, err)
	defer root.Close()
	packer := &filetree.Packer{Root: root, Path: ".", Name: "."}
	u := r.open("staging")
	put := func(_ context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
		id := pieces.ID{Upload: u.Upload, Digest: digest}
		return id, r.store.keep(r.jobDir(), id, data)
	}
	manifest, err := pieces.Write(r.t.Context(), put, func(w io.Writer) error {
		list, err := packer.List()
		if err != nil || !withList {
			return packer.Pack(w)
		}
		return (&pieces.FileWriter{Pack: packer.PackEntry}).Write(w, list)
	})
	expect.NoError(r.t, err)
	expect.NoError(r.t, r.store.record(r.t.Context(), state.DataChanged{Finish: &state.UploadFinished{Tree: workload.Tree{Dir: u.Dir, Upload: u.Upload}}}))
	tree := workload.Tree{Dir: r.jobDir(), Upload: u.Upload, Manifest: manifest.Digest.String()}
	result := state.Copy{Kind: workload.CopyFolder, CopyPoint: state.CopyPoint{Attempt: 1}, Parts: []state.CopyPart{{Node: "gone", Tree: tree}}}
	r.state.Jobs.Put(1, state.Job{ID: 1, Phase: workload.Succeeded, Spec: workload.Spec{Tenant: "default"},
		Attempts: []state.Attempt{{Number: 1, Phase: workload.Exited, Up: []bool{true}}},
		Copies:   &state.Copies{Safe: map[workload.CopyKind]state.Copy{workload.CopyFolder: result}}})
}

func (r *rig) jobDir() string { return r.state.Data.Prefix + "/default/job-1" }

// readResult reads the files that want selects, or all with nil.
func (r *rig) readResult(want filetree.Want) map[string]string {
	result, _ := r.state.Jobs.Ref(1).CurrentCopy(workload.CopyFolder)
	files := map[string]string{}
	expect.NoError(r.t, r.store.Source(r.t.Context(), result.Trees()[0]).Read(want, func(archive io.Reader) error {
		for entries := tar.NewReader(archive); ; {
			h, err := entries.Next()
			if err == io.EOF {
				return nil
			}
			if err != nil {
				return err
			}
			content, err := io.ReadAll(entries)
			if err != nil {
				return err
			}
			if h.Typeflag == tar.TypeReg {
				files[h.Name] = string(content)
			}
		}
	}))
	return files
}

func (r *rig) omit(names ...string) (filetree.List, error) {
	return r.store.OmitFromCopies(r.t.Context(), 1, func(state.Copy) filetree.Omission {
		return func(_, name string) bool { return slices.Contains(names, name) }
	})
}

func randomFiles(sizes ...int) map[string]string {
	files := map[string]string{}
	for i, size := range sizes {
		content := make([]byte, size)
		rand.NewChaCha8([32]byte{byte(i)}).Read(content)
		files[string(rune('a'+i))] = string(content)
	}
	return files
}

func TestARewriteKeepsAllButTheDeletedFiles(t *testing.T) {
	const large = 3 << 20
	for _, withList := range []bool{true, false} {
		for _, deleted := range []string{"a", "b", "c d", "e", "a c e", "a b c d e"} {
			t.Run(fmt.Sprint(deleted, " with a list: ", withList), func(t *testing.T) {
				r := newRig(t)
				r.free += 100 * large
				files := randomFiles(10, large, 700, 0, large)
				r.storeResult(files, withList)
				before := inventory.Measure(r.store.env.Dir)[inventory.Data]
				omitted, err := r.omit(strings.Fields(deleted)...)
				expect.NoError(t, err)
				expect.Equal(t, "omitted entries", len(omitted), len(strings.Fields(deleted)))
				for name := range strings.FieldsSeq(deleted) {
					delete(files, name)
				}
				got := r.readResult(nil)
				expect.Equal(t, "the number of files", len(got), len(files))
				for name, content := range files {
					expect.Equal(t, name+" is unchanged in the archive", got[name] == content, true)
					if withList {
						expect.Equal(t, name+" is unchanged at its offset", r.readResult(filetree.Want{name: true})[name] == content, true)
					}
				}
				if added := inventory.Measure(r.store.env.Dir)[inventory.Data] - before; withList && added >= large {
					t.Errorf("got %d new bytes, want the pieces of the large files reused", added)
				}
				expect.Equal(t, "open uploads", len(r.state.Data.Uploads), 0)
			})
		}
	}
}

func TestAFailedRewriteKeepsTheCopy(t *testing.T) {
	r := newRig(t)
	files := randomFiles(10, 20)
	r.storeResult(files, true)
	r.free = 0
	_, err := r.omit("a")
	expect.Equal(t, "the error of a full disk", workload.KindOf(err), workload.Exhausted)
	expect.Equal(t, "files", r.readResult(nil), files)
	expect.Equal(t, "open uploads", len(r.state.Data.Uploads), 0)
}
