package runner

import (
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

// Environments returns the environment of each run that has a directory in root.
func Environments(root string) (all [][]string) {
	entries, _ := os.ReadDir(root) // A new agent has no such directory.
	for _, e := range entries {
		var spec shim.Spec
		if shim.ReadJSON(filepath.Join(root, e.Name()), shim.SpecFile, &spec) == nil {
			all = append(all, spec.Env)
		}
	}
	return all
}

// LiveMetas returns the metadata of each run that Adopt may find alive. It changes nothing.
func (r *Runner) LiveMetas() (metas [][]byte) {
	entries, _ := os.ReadDir(r.config.Root) // Adopt reports this error.
	for _, e := range entries {
		var spec shim.Spec
		var state shim.State
		dir := r.Dir(e.Name())
		if shim.ReadJSON(dir, shim.ExitFile, new(shim.Exit)) == nil || shim.ReadJSON(dir, shim.SpecFile, &spec) != nil {
			continue
		}
		if shim.ReadJSON(dir, shim.StateFile, &state) != nil || state.BootID == r.boot {
			metas = append(metas, spec.Meta)
		}
	}
	return metas
}
