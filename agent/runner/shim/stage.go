//go:build linux

package shim

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// Staged is a host path that a container sees. The runtime is root and would open it by name, so the guard
// opens it as the account and mounts it where only root can write.
type Staged struct {
	From     string `json:"from"`
	At       string `json:"at"`
	ReadOnly bool   `json:"read_only,omitempty"`
	Asked    bool   `json:"asked,omitempty"` // The job requested it; otherwise the agent provides it.
	// Inside are paths below From that the runtime would make if they were missing.
	Inside []Inside `json:"inside,omitempty"`
}

// Inside is a mount point or the working directory, below a staged folder.
type Inside struct {
	Path string `json:"path"`
	File bool   `json:"file,omitempty"`
}

func (s Staged) mount(reach Reach, allowed workload.Mountable) error {
	f, err := reach.Open(s.From, unix.O_PATH)
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New("no such file or directory; make it on every node that may run the job")
	}
	if err != nil {
		return errors.Unwrap(err)
	}
	defer f.Close()
	if s.Asked {
		if err := s.permitted(RealPath(f), reach, allowed); err != nil {
			return err
		}
	}
	for _, in := range s.Inside {
		// A link could lead into another mount, where the runtime would make the path again.
		if err := reach.As(func() error { return in.make(Via(f), len(s.Inside) == 1) }); err != nil {
			return fmt.Errorf("the container needs %s in it: %w", in.Path, plain(err))
		}
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return shown{path: s.At, file: f, dir: info.IsDir()}.mount()
}

func (s Staged) permitted(at string, reach Reach, allowed workload.Mountable) error {
	for _, dir := range []string{"/dev", "/proc", "/sys"} {
		if Below(at, dir) {
			return fmt.Errorf("%s is not for workloads", dir)
		}
	}
	for _, dir := range slices.Concat([]string{"/dev"}, reach.Closed) {
		if Below(resolved(dir), at) {
			return fmt.Errorf("%s is not for workloads", dir)
		}
	}
	return allowed.Permits(workload.Mount{Host: at, ReadOnly: s.ReadOnly}, resolved)
}

// make finds or creates the path below a folder. If links is set, it follows links that stay in the
// folder.
func (in Inside) make(dir string, links bool) error {
	root, err := os.OpenRoot(dir)
	if err == nil && links {
		_, err = root.Stat(in.Path)
	}
	if root != nil {
		root.Close()
	}
	if links && err == nil {
		return nil
	}
	parts := strings.Split(in.Path, "/")
	for n, part := range parts {
		dir = filepath.Join(dir, part)
		info, err := os.Lstat(dir)
		switch {
		case err == nil && info.Mode()&fs.ModeSymlink != 0:
			err = fmt.Errorf("%s is a link", part)
		case errors.Is(err, fs.ErrNotExist) && in.File && n == len(parts)-1:
			err = os.WriteFile(dir, nil, 0o644)
		case errors.Is(err, fs.ErrNotExist):
			err = os.Mkdir(dir, 0o755)
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}
