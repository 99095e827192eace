// Package atomicfile replaces a file in one step, so that a reader sees the old or the new content.
package atomicfile

import (
	"cmp"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// Options say how Write replaces a file.
type Options struct {
	// Mode holds the new file's permissions, before the umask.
	Mode fs.FileMode
	// Temp is the path of the temporary file. The next write reuses it after a crash, but only one
	// writer may use it at a time. If it is empty, each write takes a hidden name of its own.
	Temp string
	// Sync flushes the content to disk before the rename. It does not flush the directory.
	Sync bool
}

// Write writes data to a temporary file and renames it to path. It removes that file on failure.
func Write(path string, data []byte, o Options) error {
	return Fill(path, o, func(f *os.File) error {
		_, err := f.Write(data)
		return err
	})
}

// Fill is like Write, but fill writes the content. If fill fails, path keeps its old content.
func Fill(path string, o Options, fill func(*os.File) error) error {
	temp, flag := o.Temp, os.O_TRUNC
	if temp == "" {
		temp = filepath.Join(filepath.Dir(path), fmt.Sprintf(".%s-%d", filepath.Base(path), rand.Uint64()))
		flag = os.O_EXCL
	}
	f, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|flag, o.Mode)
	if err != nil {
		return err
	}
	err = fill(f)
	if err == nil && o.Sync {
		err = f.Sync()
	}
	if err = cmp.Or(err, f.Close()); err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		os.Remove(temp)
	}
	return err
}
