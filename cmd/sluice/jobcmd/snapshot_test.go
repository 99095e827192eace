package jobcmd

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestASnapshotLeavesOutWhatGitIgnores(t *testing.T) {
	testenv.NeedPrograms(t, "git")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{".gitignore": "*.pt\r\n!keep.pt\nruns/\n", "train.py": "", "old.pt": "", "keep.pt": "", "gone.py": "",
		"runs/a/ü x.py": "", "lib/.gitignore": "build\n", "lib/model.py": "", "lib/build/x.so": ""})
	check := func(folder string, want ...string) {
		t.Helper()
		files, err := listSnapshotFiles(t.Context(), filepath.Join(dir, folder))
		var got []string
		for _, f := range files {
			got = append(got, f.Name)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("snapshot of %q = %q, %v, want %q", folder, got, err, want)
		}
	}
	check(".", ".gitignore", "gone.py", "keep.pt", "lib/.gitignore", "lib/model.py", "train.py")

	// In a repository, tracked files count even if ignored, and so do those of a nested repository.
	for _, args := range [][]string{{"init", "-q"}, {"init", "-q", "lib"}, {"add", "-f", "old.pt", "gone.py"}} {
		if _, err := runGit(t.Context(), dir, args...); err != nil {
			t.Fatal(err)
		}
	}
	os.Remove(filepath.Join(dir, "gone.py"))
	check(".", ".gitignore", "keep.pt", "lib/.gitignore", "lib/model.py", "old.pt", "train.py")
	check("runs/a", "ü x.py")
}

func TestALargeFolderIsRefusedWithItsLargestPart(t *testing.T) {
	testenv.NeedPrograms(t, "git")
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"train.py": "x", "weights/model.bin": ""})
	if err := os.Truncate(filepath.Join(dir, "weights/model.bin"), code.MaxBytes); err != nil {
		t.Fatal(err)
	}
	files, err := listSnapshotFiles(t.Context(), dir)
	if err == nil {
		err = checkSnapshotSize(dir, files)
	}
	if err == nil || workload.KindOf(err) != workload.Invalid || !strings.Contains(err.Error(), "weights") {
		t.Errorf("error = %v, want one of kind Invalid that names weights", err)
	}
}

func TestEveryFolderGivesAJobName(t *testing.T) {
	for folder, want := range map[string]string{"My_Project v2": "my-project-v2", "2026": "run-2026", "模型": "run", "/": "run"} {
		if got := jobNameFromFolder(folder); got != want {
			t.Errorf("jobNameFromFolder(%q) = %q, want %q", folder, got, want)
		}
	}
}
