package runner

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyRunsThatHaveNotEndedHoldTheirLayers(t *testing.T) {
	root := t.TempDir()
	record := func(run, file string, content any) {
		dir := filepath.Join(root, run)
		expect.NoError(t, errors.Join(os.MkdirAll(dir, 0o755), shim.WriteJSON(dir, file, content, false)))
	}
	for _, run := range []string{"container", "ended", "script/steps/7", "script/steps/" + stepsTmp} {
		record(run, shim.SpecFile, shim.Spec{Env: []string{run}, Isolate: &shim.Isolation{Root: &shim.Overlay{Lower: run, Account: run + ".1.1"}}})
	}
	record("ended", shim.ExitFile, shim.Exit{})
	record("miner", shim.SpecFile, shim.Spec{Env: []string{"miner"}})
	record("script", shim.SpecFile, shim.Spec{Env: []string{"script"}, Isolate: new(shim.Isolation)})
	record("starting", "other", nil)
	record("", "no-run", nil)

	layers, err := mountedLayers(root)
	expect.NoError(t, err)
	expect.Equal(t, "the layers", layers, []string{"container", "container.1.1", "script/steps/7", "script/steps/7.1.1"})
	expect.Equal(t, "the environments", Environments(root), [][]string{{"container"}, {"ended"}, {"miner"}, {"script"}})

	record("starting", shim.SpecFile, "no spec")
	_, err = mountedLayers(root)
	expect.Equal(t, "an unreadable run keeps all layers", err != nil, true)
}

func TestAKeptRunLosesWhatItWroteIntoItsImage(t *testing.T) {
	r := newRunnerWith(t, Config{Root: t.TempDir(), Available: new(shim.Available)})
	layer := filepath.Join(r.Dir("job"), shim.WritableLayerDir)
	expect.NoError(t, os.MkdirAll(layer, 0o700))
	r.Release("job", true)
	expect.Equal(t, "the run and its layer are there", []bool{exists(r.Dir("job")), exists(layer)}, []bool{true, false})
}

func TestTheImageGetsOnlyTheFoldersThatNoMountCovers(t *testing.T) {
	host := t.TempDir()
	c := oci.Container{Image: oci.Image{Root: t.TempDir()}, Binds: []workload.Mount{{Host: host}}}
	for cwd, want := range map[string][]string{"/app": {"/mnt", "/app"}, "/mnt/a/work": {"/mnt"}} {
		config := oci.Spec{Process: oci.Process{Cwd: cwd}}
		for _, path := range []string{"/mnt/a", "/mnt/b", "/mnt/a/below/c"} {
			config.Mounts = append(config.Mounts, oci.Mount{Destination: path, Source: host})
		}
		_, dirs, err := stageMounts(t.TempDir(), c, nil, &config)
		expect.NoError(t, err)
		expect.Equal(t, "the folders for a start in "+cwd, dirs, want)
	}
}
