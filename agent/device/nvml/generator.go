//go:build cgo && linux

package nvml

import (
	"path/filepath"
	"strings"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"github.com/NVIDIA/nvidia-container-toolkit/pkg/lookup"
	"github.com/NVIDIA/nvidia-container-toolkit/pkg/nvcdi"
	cdi "tags.cncf.io/container-device-interface/specs-go"
)

// generateMounts asks NVIDIA's CDI generator for the libraries, tools, firmware, sockets and settings of
// the driver below root. A node without CUDA's library has none.
func generateMounts(root string) ([]*cdi.Mount, error) {
	libraries, _ := lookup.NewLibraryLocator(lookup.WithRoot(root), lookup.WithLogger(silent{})).Locate("libcuda.so.1")
	if len(libraries) == 0 {
		return nil, nil
	}
	generator, err := nvcdi.New(
		nvcdi.WithMode(nvcdi.ModeNvml),
		nvcdi.WithDriverRoot(root),
		nvcdi.WithNvmlLib(installed{version: strings.TrimPrefix(filepath.Base(libraries[0]), "libcuda.so.")}),
		nvcdi.WithFeatureFlags(nvcdi.FeatureDisableNvsandboxUtils),
		nvcdi.WithDisabledHooks(nvcdi.AllHooks),
		nvcdi.WithLogger(silent{}),
	)
	if err != nil {
		return nil, err
	}
	edits, err := generator.GetCommonEdits()
	if err != nil {
		return nil, err
	}
	return edits.Mounts, nil
}

// installed tells the generator the version of the library that a job on the node would load. The
// generator asks NVML nothing else, so the agent's own process never calls a driver that may hang.
type installed struct {
	nvml.Interface
	version string
}

func (installed) Init() nvml.Return     { return nvml.SUCCESS }
func (installed) Shutdown() nvml.Return { return nvml.SUCCESS }

func (i installed) SystemGetDriverVersion() (string, nvml.Return) {
	if !strings.Contains(i.version, ".") { // The library is a copy without a version, so the generator must search.
		return "", nvml.ERROR_NOT_FOUND
	}
	return i.version, nvml.SUCCESS
}

// silent drops the generator's log, which warns of every optional file that a driver lacks.
type silent struct{}

func (silent) Debugf(string, ...any)   {}
func (silent) Errorf(string, ...any)   {}
func (silent) Infof(string, ...any)    {}
func (silent) Tracef(string, ...any)   {}
func (silent) Warningf(string, ...any) {}
