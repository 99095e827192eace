package runner

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

// TrimFolder removes the newest files of a job that has stopped at a disk limit, if the disk is about to fill for all.
func (r *Runner) TrimFolder(key JobKey) {
	for _, dir := range r.foldersOf(key) {
		lack := r.UrgentLack()
		if lack == 0 {
			return
		}
		root, err := os.OpenRoot(dir)
		if err == nil {
			err = errors.Join(r.RemoveNewest(root, []string{shim.SpecFile, doneFile}, lack), root.Close())
		}
		if err != nil {
			r.config.Log.Warn("a job's folder was not trimmed", "job", key.Job, "error", err)
			continue
		}
		r.dropSizes(key)
		r.claims.noteRemoval(key, "the node removed the newest files, as its disk was about to fill for all tenants")
	}
}

// SavesMost reports whether a run has more in its epoch than in its folder.
func (r *Runner) SavesMost(id string) bool {
	d, spec := r.statDisk(), r.specOf(id)
	folder, _ := d.usage(spec.Folder)
	epoch, _ := d.usage(spec.Checkpoints)
	return epoch > folder
}

// trimStopped trims the stopped jobs of the tenant that holds most, unless something else fills the disk.
func (r *Runner) trimStopped(d disk, held map[string]holding) {
	var top holding
	for _, tenant := range slices.Sorted(maps.Keys(held)) {
		if held[tenant].bytes > top.bytes {
			top = held[tenant]
		}
	}
	if top.bytes < d.JobFloor() {
		return
	}
	for _, key := range top.stopped {
		r.TrimFolder(key)
	}
}

// RemoveNewest removes files of so many bytes, the newest first. It keeps all at and below some paths.
func (r *Runner) RemoveNewest(root *os.Root, keep []string, bytes int64) error {
	type file struct {
		name string
		info fs.FileInfo
	}
	var files []file
	err := fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil // The rest can still go.
		}
		kept := slices.Contains(keep, name) || strings.HasPrefix(name, OwnPrefix)
		if kept && d.IsDir() {
			return fs.SkipDir
		}
		if info, err := d.Info(); err == nil && !kept && !d.IsDir() {
			files = append(files, file{name, info})
		}
		return nil
	})
	slices.SortFunc(files, func(a, b file) int {
		return cmp.Or(b.info.ModTime().Compare(a.info.ModTime()), cmp.Compare(a.name, b.name))
	})
	perFile := r.statDisk().perFile
	for _, f := range files {
		if bytes > 0 && root.Remove(f.name) == nil {
			bytes -= max(f.info.Sys().(*syscall.Stat_t).Blocks*512, perFile)
		}
	}
	return err
}
