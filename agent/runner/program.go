package runner

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// FindProgram returns an error if a workload outside a container would not find its program.
func FindProgram(name string) error {
	if strings.Contains(name, "/") {
		return checkExecutable(name)
	}
	for _, dir := range filepath.SplitList(defaultPath) {
		if checkExecutable(filepath.Join(dir, name)) == nil {
			return nil
		}
	}
	return workload.Errorf(workload.NotFound, "%s is not found in %s", name, defaultPath)
}

func checkExecutable(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return workload.Errorf(workload.Denied, "%s is not executable: %w", path, os.ErrPermission)
	}
	return nil
}
