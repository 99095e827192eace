package runner

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// sharedMemory holds secret files on nodes without mount namespaces.
const sharedMemory = "/dev/shm"

// prepareSecrets prepares a workload's secrets as a file in memory, or returns nil if it has none. With a mount
// namespace the secret files appear in its own directory, visible to it alone.
func (r *Runner) prepareSecrets(spec Spec, file *shim.Spec, work string) (*os.File, error) {
	if spec.Secrets == nil {
		return nil, nil
	}
	file.Secrets = true
	if len(spec.Secrets.Files) > 0 {
		if file.Isolate.Mounts {
			file.SecretsDir = filepath.Join(work, "secrets")
			if err := os.Mkdir(file.SecretsDir, 0o700); err != nil {
				return nil, err
			}
		} else if info, err := os.Stat(sharedMemory); err != nil || !info.IsDir() {
			return nil, workload.Errorf(workload.Unavailable, "this node has neither mount namespaces nor %s: secret files would be stored on its disk", sharedMemory)
		} else {
			file.SecretsDir = filepath.Join(sharedMemory, "sluice-"+file.ID)
		}
	}
	return spec.Secrets.InMemory()
}

// forgetSecrets removes what a shim that was killed has left in shared memory.
func forgetSecrets(run string) {
	var spec shim.Spec
	if shim.ReadJSON(run, shim.SpecFile, &spec) != nil {
		return
	}
	if strings.HasPrefix(spec.SecretsDir, sharedMemory+"/sluice-") {
		os.RemoveAll(spec.SecretsDir)
	}
	shim.ForgetSteps(run, spec)
}
