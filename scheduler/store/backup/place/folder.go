package place

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/sluice-project/sluice/workload"
)

type folder string

func (f folder) String() string { return string(f) }

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

// explainError adds a next step to the error for a missing or unwritable folder. A missing folder is never
// created, because its mount may be absent.
func (f folder) explainError(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return workload.Errorf(workload.NotFound, "backup directory %s not found", f).Hint("mount or create the directory, and make the server's user its owner")
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return workload.Errorf(workload.Denied, "the server may not use the folder %s: %w", f, err).
			Hint("make the server's user its owner; the packaged unit also needs ReadWritePaths=%s: systemctl edit sluice-server", f)
	}
	return err
}

func (f folder) List(_ context.Context, prefix string) ([]string, error) {
	entries, err := os.ReadDir(string(f)) // The entries are sorted by name.
	if err != nil {
		return nil, f.explainError(err)
	}
	var names []string
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasPrefix(e.Name(), prefix) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

func (f folder) Put(ctx context.Context, name, file string) (err error) {
	from, err := os.Open(file)
	if err != nil {
		return err
	}
	defer from.Close()
	temp := f.path("." + name + ".part")
	to, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return f.explainError(err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(temp))
		}
	}()
	_, err = io.Copy(to, contextReader{ctx, from})
	if err = errors.Join(err, to.Sync(), to.Close()); err != nil {
		return err
	}
	if err := os.Rename(temp, f.path(name)); err != nil {
		return err
	}
	dir, err := os.Open(string(f))
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.Sync(); err != nil && !errors.Is(err, errors.ErrUnsupported) && !errors.Is(err, syscall.EINVAL) {
		return err // The ignored errors come from mounts that cannot sync a folder.
	}
	return nil
}

func (f folder) Get(ctx context.Context, name string, to io.Writer) error {
	from, err := os.Open(f.path(name))
	if err != nil {
		return err
	}
	defer from.Close()
	_, err = io.Copy(to, contextReader{ctx, from})
	return err
}

func (f folder) Remove(_ context.Context, name string) error { return os.Remove(f.path(name)) }

// contextReader is a reader that fails once its context ends.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (u contextReader) Read(p []byte) (int, error) {
	if err := u.ctx.Err(); err != nil {
		return 0, err
	}
	return u.Reader.Read(p)
}
