package code

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Retention is how long servers and nodes keep an archive after its last use.
const Retention = 7 * 24 * time.Hour

// Folder is a directory of archives. A file's modification time is its last use.
type Folder string

// Saver stores an archive as Folder.Save does.
type Saver interface {
	Save(next func() ([]byte, error), want string) (string, error)
}

// Path returns where the folder keeps an archive. The digest must pass workload.ValidDigest.
func (f Folder) Path(digest string) string {
	return filepath.Join(string(f), strings.TrimPrefix(digest, "sha256:"))
}

// Touch marks an archive as used, and reports whether the folder has it.
func (f Folder) Touch(digest string) bool {
	now := time.Now()
	return os.Chtimes(f.Path(digest), now, now) == nil
}

// Save stores the archive whose chunks next returns until io.EOF, and returns its digest. If want
// is set, Save refuses any other archive.
func (f Folder) Save(next func() ([]byte, error), want string) (string, error) {
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return "", err
	}
	temp, err := os.CreateTemp(string(f), ".part-")
	if err != nil {
		return "", err
	}
	defer os.Remove(temp.Name())
	defer temp.Close()
	hash := sha256.New()
	if err := receive(io.MultiWriter(temp, hash), next); err != nil {
		return "", err
	}
	digest := "sha256:" + hex.EncodeToString(hash.Sum(nil))
	if want != "" && digest != want {
		return "", workload.Errorf(workload.Unavailable, "code snapshot %s arrived damaged", want)
	}
	if err := temp.Sync(); err != nil {
		return "", err
	}
	return digest, os.Rename(temp.Name(), f.Path(digest))
}

func receive(w io.Writer, next func() ([]byte, error)) error {
	for size := 0; ; {
		chunk, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		size += len(chunk)
		if size > MaxArchive {
			return workload.Errorf(workload.Invalid, "the code exceeds the limit of %d MiB", MaxBytes>>20).Hint("list data and weights in .gitignore")
		}
		if _, err := w.Write(chunk); err != nil {
			return err
		}
	}
}

// Send passes an archive to send, in chunks that fit into a message.
func Send(archive io.Reader, send func([]byte) error) error {
	for {
		chunk := make([]byte, 256<<10)
		n, err := archive.Read(chunk)
		if n > 0 {
			if err := send(chunk[:n]); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// List describes the folder's files, unfinished ones included.
func (f Folder) List() []fs.FileInfo {
	entries, _ := os.ReadDir(string(f)) // A folder that does not exist yet is empty.
	var all []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			all = append(all, info)
		}
	}
	return all
}

// Prune removes the archives that nothing has used within Retention.
func (f Folder) Prune() {
	for _, info := range f.List() {
		if time.Since(info.ModTime()) > Retention {
			os.Remove(f.Path(info.Name()))
		}
	}
}
