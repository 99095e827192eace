//go:build linux

package shim

import (
	"errors"
	"fmt"
	"io/fs"

	"golang.org/x/sys/unix"
)

// ForbidsPrograms reports whether a path lies on a mount with noexec.
func ForbidsPrograms(path string) bool {
	var stat unix.Statfs_t
	return unix.Statfs(path, &stat) == nil && stat.Flags&unix.ST_NOEXEC != 0
}

// explainNoexec adds the likely cause to a refused start, as the kernel says only "permission denied".
func explainNoexec(err error) error {
	if errors.Is(err, fs.ErrPermission) && ForbidsPrograms(".") {
		return fmt.Errorf("%w; the node's disk for the working directory is mounted noexec", err)
	}
	return err
}
