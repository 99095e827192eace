package scheduler

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/scheduler/parts/codestore"
	"github.com/sluice-project/sluice/scheduler/parts/datastore"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/workload/display"
)

// lacks holds a sentence for each kind of the inventory that is not whole.
type lacks map[inventory.Kind][]string

// add puts the first few names into a format, if there are any.
func (l lacks) add(kind inventory.Kind, names []string, format string, args ...any) {
	if len(names) > 0 {
		l[kind] = append(l[kind], fmt.Sprintf(format, append([]any{display.FirstFew(names)}, args...)...))
	}
}

func (l lacks) list() (all []string) {
	for _, kind := range inventory.Kinds {
		all = append(all, l[kind]...)
	}
	return all
}

const (
	inBucketText = "the files of %s: the bucket has them, until at most %d days after their deletion"
	noCodeText   = "the code of %s: their owners must run them again"
)

// BackupLacks says what a restore needs beside a backup.
func BackupLacks(f *backup.File) ([]string, error) {
	v, included := f.State.Clone().View(), map[string]bool{}
	err := f.EachCode(func(digest string, _ io.Reader) error {
		included[digest] = true
		return nil
	})
	l := lacks{
		inventory.Trends: {"the trends: only the servers' disks have them"},
		inventory.Keys:   {"the certificate authority: keep a copy of a server's ca directory"},
	}
	l.add(inventory.Data, datastore.NamesIn(v, false), "the files of %s: only the servers' folder %s has them", inventory.StoreDir)
	l.add(inventory.Data, datastore.NamesIn(v, true), inBucketText, datastore.GraceDays)
	l.add(inventory.Code, codestore.WithoutCode(v, func(digest string) bool { return included[digest] }), noCodeText)
	return l.list(), err
}

// directoryLacks says what a recovered directory could not bring back.
func directoryLacks(ctx context.Context, dir string, f *backup.File) []string {
	v, l := f.State.Clone().View(), lacks{}
	const noDataText = "the files of %s: let a former server join again, or copy its folder %s into %s; otherwise upload them again"
	l.add(inventory.Data, datastore.LackingIn(ctx, dir, v), noDataText, inventory.StoreDir, dir)
	l.add(inventory.Data, datastore.NamesIn(v, true), inBucketText, datastore.GraceDays)
	files := codestore.Stopped(dir).ForBackup(v)
	l.add(inventory.Code, codestore.WithoutCode(v, func(digest string) bool { return files[digest] != "" }), noCodeText)
	if _, err := os.Stat(filepath.Join(dir, inventory.BooksDir)); err != nil { // Before the first start, books hold only trends.
		l[inventory.Trends] = []string{"the trends: they begin anew, unless a former server joins again"}
	}
	return l.list()
}
