//go:build linux

package shim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// InputPath shows an input at a path below a job's working directory, where the job may have put anything.
type InputPath struct {
	From string `json:"from"`
	Dir  string `json:"dir"`
	Path string `json:"path"`
	Link bool   `json:"link,omitempty"` // The job has no mounts, and gets a symbolic link.
}

// show works as the account. Root only mounts on the folder that the account has opened.
func (p InputPath) show(reach Reach) error {
	dir, err := reach.Open(p.Dir, unix.O_PATH)
	if err != nil {
		return err
	}
	defer dir.Close()
	var point *os.File
	err = reach.As(func() (err error) {
		point, err = p.prepare(dir)
		return err
	})
	if err != nil || p.Link {
		return err
	}
	defer point.Close()
	if names, _ := point.Readdirnames(1); len(names) > 0 {
		fmt.Fprintf(os.Stderr, "sluice: the input at %s covers files of the job, such as %q\n", p.Path, names[0])
	}
	return unix.Mount(p.From, Via(point), "", unix.MS_BIND, "")
}

// prepare makes the link or the mount point. Either replaces a link, as of a snapshot or an attempt without mounts.
func (p InputPath) prepare(dir *os.File) (*os.File, error) {
	parent, err := makeFolders(dir, filepath.Dir(p.Path))
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	fd, name := int(parent.Fd()), filepath.Base(p.Path)
	if _, err := unix.Readlinkat(fd, name, make([]byte, 1)); err == nil {
		unix.Unlinkat(fd, name, 0) // The next step reports what stays.
	}
	if !p.Link {
		return makeFolders(parent, name)
	}
	unix.Unlinkat(fd, name, unix.AT_REMOVEDIR) // It fails unless that is an empty folder.
	if err = unix.Symlinkat(p.From, fd, name); err == unix.EEXIST {
		return nil, errors.New("the job has files there, and no mounts to cover them; remove them, or choose another path")
	}
	return nil, err
}
