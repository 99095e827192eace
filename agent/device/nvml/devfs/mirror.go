package devfs

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// Twin returns the path that a node of another root has in this one.
func (r Root) Twin(other Root, node string) string {
	name, _ := filepath.Rel(string(other), node) // The node lies below that root.
	return r.path(name)
}

// Mirror gives this root the nodes of a driver that keeps them in another, because NVIDIA's libraries look only
// in /dev. It replaces a node whose numbers differ, as those of nvidia-uvm may after a reload of the driver.
func (r Root) Mirror(source Root) error {
	var failures []error
	for _, node := range slices.Concat(source.Shared(), source.Exclusive()) {
		failures = append(failures, copyNode(node, r.Twin(source, node)))
	}
	return errors.Join(failures...)
}

// copyNode leaves a node with the right numbers alone, and so keeps an administrator's owner and mode.
func copyNode(from, to string) error {
	info, err := os.Stat(from)
	if err != nil || info.Mode()&fs.ModeCharDevice == 0 {
		return nil //nolint:nilerr // A driver that is being unloaded removes its nodes.
	}
	want := info.Sys().(*syscall.Stat_t)
	if have, err := os.Stat(to); err == nil && have.Sys().(*syscall.Stat_t).Rdev == want.Rdev {
		return nil
	}
	dir := filepath.Dir(to)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	fresh := filepath.Join(dir, "."+rand.Text()) // A rename leaves no moment without the node, or with a wrong mode.
	if err := syscall.Mknod(fresh, syscall.S_IFCHR, int(want.Rdev)); err != nil {
		return &fs.PathError{Op: "mknod", Path: to, Err: err}
	}
	defer os.Remove(fresh)
	if err := errors.Join(os.Chown(fresh, int(want.Uid), int(want.Gid)), os.Chmod(fresh, info.Mode().Perm())); err != nil {
		return err
	}
	return os.Rename(fresh, to)
}
