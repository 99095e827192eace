package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	code = regexp.MustCompile("(?s)```.*?```|`[^`\n]*`")
	link = regexp.MustCompile(`\]\(([^)#:\s]+)[)#]`) // relative, without its anchor
)

// documents returns the README, the pages in docs/ and every file that their links reach, by
// path. The paths stay those of the checkout, as links and the hints of errors name them.
func documents(checkout fs.FS) (map[string][]byte, error) {
	files := map[string][]byte{}
	var add func(name string, d fs.DirEntry, err error) error
	add = func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "node_modules" || d.Name() == "__pycache__") {
			return fs.SkipDir
		}
		if _, have := files[name]; have || !d.Type().IsRegular() {
			return nil
		}
		if files[name], err = fs.ReadFile(checkout, name); err != nil || !strings.HasSuffix(name, ".md") {
			return err
		}
		for _, m := range link.FindAllSubmatch(code.ReplaceAll(files[name], nil), -1) {
			to := path.Join(path.Dir(name), string(m[1]))
			if _, err := fs.Stat(checkout, to); err != nil {
				return fmt.Errorf("%s links to %s, which does not exist", name, m[1])
			}
			if err := fs.WalkDir(checkout, to, add); err != nil {
				return err
			}
		}
		return nil
	}
	for _, start := range []string{"README.md", "docs"} {
		if err := fs.WalkDir(checkout, start, add); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// copyDocuments writes the documents of the checkout in the working directory into the folder out.
func copyDocuments(out string) error {
	files, err := documents(os.DirFS("."))
	if err != nil {
		return err
	}
	for name, data := range files {
		to := filepath.Join(out, name)
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(to, data, 0o644); err != nil {
			return err
		}
	}
	return nil
}
