package main

import (
	"bytes"
	"io/fs"
	"time"
)

// chartOf returns a Helm chart's archive, as `helm package` writes it.
func chartOf(source fs.FS, version string, at time.Time) ([]byte, error) {
	var files []file
	err := fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(source, name)
		if name == "Chart.yaml" {
			data = bytes.ReplaceAll(data, []byte("0.0.0"), []byte(version))
		}
		files = append(files, file{name: "sluice/" + name, mode: 0o644, data: data})
		return err
	})
	if err != nil {
		return nil, err
	}
	chart, err := archive(files, at)
	if err != nil {
		return nil, err
	}
	return compress(chart)
}
