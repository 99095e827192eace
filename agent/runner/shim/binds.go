//go:build linux

package shim

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// openBinds opens paths that the agent has chosen and that only root can replace.
func openBinds(binds []workload.Mount) (list shownPaths, err error) {
	for _, m := range binds {
		f, err := os.OpenFile(m.Host, unix.O_PATH, 0)
		if err != nil {
			return list, err
		}
		info, err := f.Stat()
		list = append(list, shown{m.Path, f, err == nil && info.IsDir()})
	}
	return list, nil
}

// showBinds mounts them. The job's folder gets mount points in memory, as other jobs may share the directory.
func showBinds(list shownPaths, binds []workload.Mount) error {
	if slices.ContainsFunc(list, func(s shown) bool { return Below(s.path, workload.JobDir) }) {
		os.Mkdir(workload.JobDir, 0o755) // It exists unless /var/tmp is the job's own.
		if err := hide(workload.JobDir); err != nil {
			return fmt.Errorf("cover %s: %w", workload.JobDir, err)
		}
	}
	if err := list.show(); err != nil {
		return err
	}
	for _, m := range binds {
		for dir := filepath.Dir(m.Path); Below(dir, workload.InputsDir); dir = filepath.Dir(dir) { // The job may list its inputs.
			if err := os.Chmod(dir, 0o755); err != nil {
				return err
			}
		}
	}
	return nil
}
