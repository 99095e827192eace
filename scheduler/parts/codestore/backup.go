package codestore

import (
	"context"
	"io"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup"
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

func (d Stopped) store() *Store { return &Store{env: part.Env{Dir: string(d)}} }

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

// Restore stores the archives of a backup.
func (d Stopped) Restore(f *backup.File) error {
	owners := neededBy(f.State.Clone().View())
	return f.EachCode(func(digest string, archive io.Reader) error {
		_, err := d.store().folderOf(owners[digest]).Save(chunksOf(archive), digest)
		return err
	})
}

// WithoutCode names the open jobs and the services whose archives a place does not have.
func WithoutCode(v *state.View, has func(digest string) bool) (names []string) {
	for _, svc := range v.Services {
		if digest := svc.Spec.Job.Run.Code; digest != "" && !has(digest) {
			names = append(names, "service "+svc.Spec.Job.Name)
		}
	}
	slices.Sort(names)
	for _, id := range v.JobIDs() {
		if j := v.Jobs.Ref(id); j.Spec.Run.Code != "" && !j.Phase.Final() && !has(j.Spec.Run.Code) {
			names = append(names, "job "+id.String())
		}
	}
	return names
}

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
