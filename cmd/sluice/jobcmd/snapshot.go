package jobcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
	"github.com/sluice-project/sluice/workload/display"
)

// listSnapshotFiles returns the files below dir that git would not ignore, and those that include names,
// sorted by name.
func listSnapshotFiles(ctx context.Context, dir string, include ...string) ([]code.File, error) {
	files, err := listFolder(ctx, dir, "")
	if err != nil {
		return nil, err
	}
	for _, pattern := range include {
		more, err := listIncluded(dir, pattern)
		if err != nil {
			return nil, err
		}
		files = append(files, more...)
	}
	slices.SortFunc(files, func(a, b code.File) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(files, func(a, b code.File) bool { return a.Name == b.Name }), nil
}

// checkSnapshotSize refuses a folder beyond the limits of a snapshot.
func checkSnapshotSize(dir string, files []code.File) error {
	if size := totalFileSize(files); size > code.MaxBytes || len(files) > code.MaxFiles {
		return workload.Errorf(workload.Invalid, "%s holds %s in %s, but the snapshot limit is %s in %d files; the largest parts are %s",
			dir, display.Bytes(size), display.Count(int64(len(files)), "file"), display.Bytes(code.MaxBytes), code.MaxFiles, describeLargestEntries(files)).
			Hint("list data, weights and environments in .gitignore, and keep them in a directory that the nodes have")
	}
	return nil
}

// listIncluded lists the files that a value of --include names.
func listIncluded(dir, pattern string) ([]code.File, error) {
	local := pattern
	if relative, err := filepath.Rel(dir, pattern); err == nil {
		local = relative
	}
	if !filepath.IsLocal(local) {
		return nil, workload.Errorf(workload.Invalid, "--include %s: the path is outside %s", pattern, dir).Hint("copy it into the folder")
	}
	local = filepath.ToSlash(filepath.Clean(local))
	names := []string{local}
	if _, err := os.Lstat(filepath.Join(dir, local)); err != nil {
		names, _ = fs.Glob(os.DirFS(dir), local) // A malformed pattern matches nothing.
	}
	var files []code.File
	for _, name := range names {
		if link := linkAbove(dir, name); link != "" {
			return nil, workload.Errorf(workload.Invalid, "--include %s: %s is a symbolic link, which a snapshot does not follow", pattern, link).Hint("copy the file into the folder")
		}
		below, err := walkFiles(dir, name)
		if err != nil {
			return nil, workload.Errorf(workload.Invalid, "--include %s: %w", pattern, err)
		}
		files = append(files, below...)
	}
	if len(files) == 0 {
		return nil, workload.Errorf(workload.Invalid, "--include %s: %s has no such file", pattern, dir).Hint("give a path relative to this folder, such as data/train.bin")
	}
	return files, nil
}

// linkAbove returns the parent of name that is a symbolic link, or "".
func linkAbove(dir, name string) string {
	for parent := path.Dir(name); parent != "."; parent = path.Dir(parent) {
		if info, err := os.Lstat(filepath.Join(dir, parent)); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return parent
		}
	}
	return ""
}

// walkFiles lists the files and links at or below dir/name. It follows no link.
func walkFiles(dir, name string) (files []code.File, err error) {
	dir, err = filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}
	err = filepath.WalkDir(filepath.Join(dir, name), func(file string, entry fs.DirEntry, err error) error {
		if err != nil || !(entry.Type().IsRegular() || entry.Type()&fs.ModeSymlink != 0) {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(dir, file)
		files = append(files, code.File{Name: filepath.ToSlash(relative), Info: info})
		return err
	})
	return files, err
}

// listWithoutGit lists a whole folder, unless git would have left something out.
func listWithoutGit(dir string) ([]code.File, error) {
	missing := workload.Errorf(workload.Invalid, "git is missing: the snapshot needs git to read .gitignore").Hint("install git")
	for above, last := dir, ""; above != last; above, last = filepath.Dir(above), above {
		if _, err := os.Lstat(filepath.Join(above, ".git")); err == nil {
			return nil, missing
		}
	}
	files, err := walkFiles(dir, ".")
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%w", err)
	}
	needsGit := func(f code.File) bool { return path.Base(f.Name) == ".gitignore" || strings.Contains(f.Name, "/.git/") }
	if slices.ContainsFunc(files, needsGit) {
		return nil, missing
	}
	return files, nil
}

// listFolder lists the folder dir/prefix. It descends into nested repositories, for which git
// names only the folder.
func listFolder(ctx context.Context, dir, prefix string) ([]code.File, error) {
	if _, err := exec.LookPath("git"); err != nil {
		return listWithoutGit(dir)
	}
	names, err := listUnignoredFiles(ctx, filepath.Join(dir, prefix))
	if err != nil {
		return nil, err
	}
	var files []code.File
	for _, name := range names {
		name = path.Join(prefix, name)
		info, err := os.Lstat(filepath.Join(dir, name))
		switch {
		case errors.Is(err, fs.ErrNotExist): // Git still lists a deleted file.
		case err != nil:
			return nil, workload.Errorf(workload.Invalid, "%w", err)
		case info.IsDir():
			if _, err := os.Lstat(filepath.Join(dir, name, ".git")); err != nil || name == prefix {
				continue // The submodule is not checked out, or a folder has replaced a tracked file.
			}
			nested, err := listFolder(ctx, dir, name)
			if err != nil {
				return nil, err
			}
			files = append(files, nested...)
		case info.Mode().IsRegular() || info.Mode()&fs.ModeSymlink != 0:
			files = append(files, code.File{Name: name, Info: info})
		}
	}
	return files, nil
}

// listUnignoredFiles returns the tracked and untracked files of a folder that git does not ignore. If the folder belongs to
// no repository, or its repository ignores it, git is run with a temporary empty repository.
func listUnignoredFiles(ctx context.Context, dir string) ([]string, error) {
	list := []string{"ls-files", "-z", "--cached", "--others", "--exclude-standard"}
	out, err := runGit(ctx, dir, list...)
	if err != nil || out == "" {
		empty, err := os.MkdirTemp("", "sluice-run-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(empty)
		if _, err := runGit(ctx, empty, "init", "--quiet", "--bare", "."); err != nil {
			return nil, err
		}
		out, err = runGit(ctx, dir, append([]string{"--git-dir", empty, "--work-tree", "."}, list...)...)
		if err != nil {
			return nil, err
		}
	}
	names := strings.FieldsFunc(out, func(r rune) bool { return r == 0 })
	return slices.Compact(names), nil // Git repeats a file with a merge conflict.
}

func runGit(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", workload.Errorf(workload.Invalid, "git cannot list %s: %w: %s", dir, err, display.FirstLine(stderr.String()))
	}
	return string(out), nil
}

func totalFileSize(files []code.File) (size int64) {
	for _, f := range files {
		size += f.Info.Size()
	}
	return size
}

// describeLargestEntries names the three entries of the top folder that use most of a snapshot's limits.
func describeLargestEntries(files []code.File) string {
	parts := map[string][]code.File{}
	for _, f := range files {
		top, _, _ := strings.Cut(f.Name, "/")
		parts[top] = append(parts[top], f)
	}
	weights := map[string]int64{}
	for name, part := range parts {
		weights[name] = max(totalFileSize(part), int64(len(part))*code.MaxBytes/code.MaxFiles)
	}
	names := slices.SortedFunc(maps.Keys(parts), func(a, b string) int {
		return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(a, b))
	})
	var texts []string
	for _, name := range names[:min(3, len(names))] {
		texts = append(texts, fmt.Sprintf("%s (%s, %s)", name, display.Bytes(totalFileSize(parts[name])), display.Count(int64(len(parts[name])), "file")))
	}
	return strings.Join(texts, ", ")
}
