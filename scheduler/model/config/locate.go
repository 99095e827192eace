package config

import (
	"github.com/goccy/go-yaml/ast"
)

// LocateJob places a fault that only the cluster could find, such as a gang
// larger than the fleet: the error names the file, line and column of a path in
// a job that ParseJob accepted, or of its first key above that is written.
func LocateJob(file string, data []byte, path, text string) error {
	return locate(file, data, text, func(r *reader, n ast.Node) (string, bool) {
		r.job(n)
		return path, true
	})
}

// Locate does the same for one document of a file that Parse accepted. A
// document that the file does not hold is named without a place.
func Locate(file string, data []byte, key Key, path, text string) error {
	search := func(inRigs bool) error {
		return locate(file, data, text, func(r *reader, n ast.Node) (string, bool) {
			for _, d := range r.documents(n) {
				if d.Key() == key && d.fromRig() == inRigs {
					return d.writtenPath(path), true
				}
			}
			return "", false
		})
	}
	if written := search(false); written != nil {
		return written
	}
	return search(true)
}

// locate places text at the path that read returns for the first YAML document that it accepts.
func locate(file string, data []byte, text string, read func(*reader, ast.Node) (path string, found bool)) error {
	r, nodes, err := open(file, data)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if path, found := read(r, n); found {
			r.list = nil
			r.fault(r.placeOf(path), path, "%s", text)
			return r.err()
		}
	}
	return nil
}
