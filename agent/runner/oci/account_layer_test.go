//go:build linux

package oci

import (
	"archive/tar"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnAccountLayerIsMadeOnceAndMarkedAtEachUse(t *testing.T) {
	l := newLayout(t)
	s, image := importLayers(l, l.layer(true, tar.Header{Name: "a"}))
	made := image.Root + ".7.8"
	expect.NoError(t, errors.Join(os.Mkdir(made, 0o755), markUsed(made, time.Now().Add(-2*keepAccountLayer))))
	layer, err := s.AccountLayer(t.Context(), image, 7, 8)
	expect.NoError(t, err)
	expect.Equal(t, "the layer", layer, made)
	removeStale(t, s, 0)
	expect.Equal(t, "it stays", isDir(made), true)
}

func TestAnAccountGetsTheAccessThatRootHas(t *testing.T) {
	root := t.TempDir()
	outside := filepath.Join(t.TempDir(), "outside")
	modes := map[string][2]fs.FileMode{"secret": {0, 0o600}, "text": {0o444, 0o644}, "program": {0o011, 0o711},
		"folder": {fs.ModeDir | 0o400, fs.ModeDir | 0o700}}
	for name, mode := range modes {
		path := filepath.Join(root, name)
		if mode[0].IsDir() {
			expect.NoError(t, os.Mkdir(path, 0))
		} else {
			expect.NoError(t, os.WriteFile(path, nil, 0))
		}
		expect.NoError(t, os.Chmod(path, mode[0]))
	}
	expect.NoError(t, errors.Join(os.WriteFile(outside, nil, 0o400), os.Symlink(outside, filepath.Join(root, "link"))))
	modes["link"] = [2]fs.FileMode{0o400, 0o400}

	// A small tree needs no check of the disk, which could never keep this floor.
	expect.NoError(t, Store{Dir: root, Floor: math.MaxInt64}.chownTree(t.Context(), root, os.Geteuid(), os.Getegid()))
	for name, mode := range modes {
		info, err := os.Stat(filepath.Join(root, name))
		expect.NoError(t, err)
		expect.Equal(t, name, info.Mode(), mode[1])
	}
}

func TestALargeAccountLayerStopsAtTheDisksFloor(t *testing.T) {
	root := t.TempDir()
	for i := range 1000 { // The disk is checked after that many files.
		expect.NoError(t, os.WriteFile(filepath.Join(root, strconv.Itoa(i)), nil, 0o600))
	}
	err := Store{Dir: root, Floor: math.MaxInt64}.chownTree(t.Context(), root, os.Geteuid(), os.Getegid())
	expect.Equal(t, "the kind of error", workload.KindOf(err), workload.Exhausted)
}
