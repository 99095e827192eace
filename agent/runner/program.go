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
		if !executable(name) {
			return workload.Errorf(workload.NotFound, "%s is no executable file", name)
		}
		return nil
	}
	for _, dir := range filepath.SplitList(defaultPath) {
		if executable(filepath.Join(dir, name)) {
			return nil
		}
	}
	return workload.Errorf(workload.NotFound, "%s is not found in %s", name, defaultPath)
}

func executable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}
