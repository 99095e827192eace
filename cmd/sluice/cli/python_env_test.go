package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestARelativeFolderOfPATHIsNoPythonEnv(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	expect.NoError(t, os.MkdirAll("env/conda-meta", 0o755))
	expect.Equal(t, "the relative one", ActivePythonEnv("env/bin"), "")
	expect.Equal(t, "the absolute one", ActivePythonEnv(filepath.Join(dir, "env", "bin")), filepath.Join(dir, "env"))
}
