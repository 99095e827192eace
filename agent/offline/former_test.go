package offline

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAClustersJobFilesWaitAsideUntilTheNodeReturns(t *testing.T) {
	data := t.TempDir()
	files := func() []string {
		all, err := fs.Glob(os.DirFS(data), "*/*")
		expect.NoError(t, err)
		return all
	}
	for _, dir := range []string{"runs/j1", "images/kept"} {
		expect.NoError(t, os.MkdirAll(filepath.Join(data, dir), 0o700))
	}
	aside, err := SetJobFilesAside(data, "lab")
	expect.NoError(t, err)
	expect.Equal(t, "the folder", aside, filepath.Join(data, "former-lab"))
	expect.NoError(t, BringJobFilesBack(data, "another"))
	expect.Equal(t, "the files in another cluster", files(), []string{"former-lab/runs", "images/kept"})

	expect.NoError(t, os.MkdirAll(filepath.Join(data, "runs/in-the-way"), 0o700))
	expect.Equal(t, "a folder in the way is an error", BringJobFilesBack(data, "lab") != nil, true)
	expect.NoError(t, os.RemoveAll(filepath.Join(data, "runs")))
	expect.NoError(t, BringJobFilesBack(data, "lab"))
	expect.Equal(t, "the files after the return", files(), []string{"images/kept", "runs/j1"})
}
