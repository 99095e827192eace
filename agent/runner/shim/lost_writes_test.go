//go:build linux

package shim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestLostWritesNamesResultsAndNotScratchFiles(t *testing.T) {
	dir := t.TempDir()
	files := map[string]string{
		"etc/ld.so.cache":              "a hook's file",
		"var/cache/ldconfig/aux-cache": "a hook's file",
		"app/__pycache__/train.pyc":    "a large cache",
		"app/out/model.pt":             "weights",
		"app/log":                      "ok",
	}
	for i := range 2 * maxEntriesPerTop {
		files[fmt.Sprint("app/data/", i)] = ""
	}
	for name, content := range files {
		path := filepath.Join(dir, WritableLayerDir, upperDir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want := `Files that the job wrote into its image are not kept, such as "/app/out/model.pt". Write results to a mount.`
	expect.Equal(t, "the warning", new(Spec).lostWrites(dir), want)
}

func writeIntoImage(t *testing.T, dir string, files ...string) {
	for _, name := range files {
		path := filepath.Join(dir, WritableLayerDir, upperDir, name)
		expect.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte("result"), 0o644)))
	}
}

func TestLostWritesNamesTheFirstFewFilesAndWhereTheyBelong(t *testing.T) {
	dir := t.TempDir()
	job := &Spec{Folder: "/folder"}
	expect.Equal(t, "no writes", job.lostWrites(dir), "")
	writeIntoImage(t, dir, "c", "e", "a/first", "a/second", "d", "b")
	expect.NoError(t, os.Symlink("a-link-that-is-longer-than-a-result", filepath.Join(dir, WritableLayerDir, upperDir, "a/link")))
	expect.Equal(t, "a job", job.lostWrites(dir),
		`Files that the job wrote into its image are not kept, such as "/a/first", "/b", "/c", "/d". Write results to $SLUICE_FOLDER or a mount.`)
	expect.Equal(t, "a replica", (&Spec{Serve: new(Serve)}).lostWrites(dir), "")
	expect.Equal(t, "a search without room", listSome(dir, 0), nil)
}

func TestAStepKeepsItsOwnWarningAndTheJobTheFirst(t *testing.T) {
	k := &keeper{dir: t.TempDir()}
	warning := func(file string) string {
		return `Files that the job wrote into its image are not kept, such as "/` + file + `". Write results to a mount.`
	}
	for pid, file := range []string{"first", "second"} {
		step := &execProcess{pid: pid}
		writeIntoImage(t, StepDir(k.dir, pid), file)
		k.removeStep(step)
		expect.Equal(t, "the step's warning", k.warningOf(step), warning(file))
	}
	expect.Equal(t, "the job's warning", k.stepWarning, warning("first"))
	expect.Equal(t, "the warning before any step", k.warningOf(nil), "")
	expect.Equal(t, "the steps' folders", listSome(filepath.Dir(StepDir(k.dir, 0)), 1), nil)
}
