package codestore

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/workload"
)

// ForBackup returns the files of the archives that a state needs, by their digests. It fetches those that
// this server lacks. A lost archive does not prevent a backup; the restore names its jobs.
func (s *Store) ForBackup(v *state.View) map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), transferTimeout)
	defer cancel()
	files := map[string]string{}
	for digest, owner := range neededBy(v) {
		file, err := s.ensure(ctx, digest, owner)
		if err != nil {
			s.env.Logger.Warn("a backup lacks the code of an unfinished job", "digest", digest, "err", err)
			continue
		}
		files[digest] = file
	}
	return files
}

// Stopped is the store in the data directory of a server that does not run.
type Stopped string

func (d Stopped) store() *Store { return New(part.Env{Dir: string(d)}, nil) }

// ForBackup is like the Store's, but asks no other server.
func (d Stopped) ForBackup(v *state.View) map[string]string {
	files := map[string]string{}
	for digest := range neededBy(v) {
		if file, err := d.store().find(digest); err == nil {
			files[digest] = file
		}
	}
	return files
}

// Restore stores the archives of a backup. It returns the open jobs whose code the backup lacks.
func (d Stopped) Restore(f *backup.File) (lacking []workload.JobID, err error) {
	v := f.State.Clone().View()
	owners := neededBy(v)
	err = f.EachCode(func(digest string, archive io.Reader) error {
		_, err := d.store().folderOf(owners[digest]).Save(chunksOf(archive), digest)
		delete(owners, digest)
		return err
	})
	for _, id := range v.JobIDs() {
		j := v.Jobs.Ref(id)
		if _, lost := owners[j.Spec.Run.Code]; lost && !j.Phase.Final() {
			lacking = append(lacking, id)
		}
	}
	return lacking, err
}

// Clear removes all archives, after a restore that has failed.
func (d Stopped) Clear() error { return os.RemoveAll(filepath.Join(string(d), archivesDir)) }

func chunksOf(r io.Reader) func() ([]byte, error) {
	buffer := make([]byte, 256<<10)
	return func() ([]byte, error) {
		n, err := r.Read(buffer)
		if n > 0 {
			return buffer[:n], nil // The next read repeats an error.
		}
		return nil, err
	}
}
