package checkup

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestTheNodesGlibcGoesIntoAContainerAsSingleReadOnlyFiles(t *testing.T) {
	maps, err := os.ReadFile("/proc/self/maps")
	expect.NoError(t, err)
	libc := findNodeLibc()
	expect.Equal(t, "it is found exactly in a dynamically linked program", libc != nil, bytes.Contains(maps, []byte("/libc.so")))
	if libc == nil {
		return
	}
	var paths []string
	for _, m := range libc.mounts {
		info, err := os.Stat(m.Host)
		expect.NoError(t, err)
		expect.Equal(t, m.Host+" is a read-only file", m.ReadOnly && info.Mode().IsRegular(), true)
		paths = append(paths, m.Path)
	}
	expect.Equal(t, "the first files", paths[:2], []string{libc.loader, filepath.Join(programDir, "libc.so.6")})
}
