package nvml

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/device/nvml/devfs"
	"github.com/sluice-project/sluice/workload"
)

const (
	// operatorRoot is where NVIDIA's GPU Operator shows the files of its driver's container, some time after a boot.
	operatorRoot = "run/nvidia/driver"
	// rootVariable names another such folder, as it does for NVIDIA's own tools.
	rootVariable = "NVIDIA_DRIVER_ROOT"
)

// libraryDirs are the distributions' places for the driver's libraries.
var libraryDirs = []string{"usr/lib/*-linux-gnu", "usr/lib/*-linux-gnu/nvidia/current", "usr/lib64", "usr/lib"}

// driverRoot is a driver that lies outside the system's own folders. The zero value means that there is none.
type driverRoot struct{ path, libraries string }

func (h Host) driverRoot() driverRoot {
	for _, root := range []string{os.Getenv(rootVariable), filepath.Join(h.root(), operatorRoot)} {
		if root == "" {
			continue
		}
		for _, dir := range libraryDirs {
			for _, library := range glob(root, dir, "libnvidia-ml.so.1") {
				if exists(library) && !strings.Contains(library, "/i386-") {
					return driverRoot{path: root, libraries: filepath.Dir(library)}
				}
			}
		}
	}
	return driverRoot{}
}

func glob(elements ...string) []string {
	paths, _ := filepath.Glob(filepath.Join(elements...)) // A malformed root matches nothing.
	return paths
}

// program returns the path of one of the driver's programs, or else its name.
func (r driverRoot) program(name string) string {
	if path := filepath.Join(r.path, "usr/bin", name); r.path != "" && exists(path) {
		return path
	}
	return name
}

// mirrorNodes gives the system's /dev the device nodes of a driverRoot. As for NVIDIA's device plugin, those are
// in the root's own dev if it has one.
func (h Host) mirrorNodes() error {
	if root := h.driverRoot(); root.path != "" {
		return h.devfs().Mirror(devfs.Root(root.path))
	}
	return nil
}

// link fills a folder with links to the driver's own files. Their folder cannot go on a search path,
// because it also holds the C library of another distribution.
func (r driverRoot) link(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := os.Chmod(dir, 0o755); err != nil { // Workloads have other accounts, whatever the umask.
		return err
	}
	files := glob(r.path, "usr/bin/nvidia-smi")
	for _, pattern := range []string{"libcuda.so*", "libcudadebugger.so*", "libnvidia-*.so*", "libnvcuvid.so*", "libnvoptix.so*", "lib*_nvidia.so*"} {
		files = append(files, glob(r.libraries, pattern)...)
	}
	for _, file := range files {
		link := filepath.Join(dir, filepath.Base(file))
		if target, _ := os.Readlink(link); target == file {
			continue
		}
		fresh := filepath.Join(dir, rand.Text()) // A rename lets other processes use and make the links meanwhile.
		if err := os.Symlink(file, fresh); err != nil {
			return err
		}
		if err := os.Rename(fresh, link); err != nil {
			return err
		}
	}
	return nil
}

// linkDir lasts as long as workloads do, which outlive the agent.
func (h Host) linkDir() string {
	if cache, err := os.UserCacheDir(); err == nil && h.Root == "" && os.Geteuid() != 0 {
		return filepath.Join(cache, "sluice", "driver")
	}
	return filepath.Join(h.root(), "run/sluice-driver")
}

// searchDir returns the folder in which programs find the files of a driverRoot, or "" if there is none.
func (h Host) searchDir() (string, error) {
	root := h.driverRoot()
	if root.path == "" {
		return "", nil
	}
	if err := root.link(h.linkDir()); err != nil {
		return "", workload.Errorf(workload.Unavailable, "cannot use the driver in %s: %w", root.path, err).Hint("let the agent write %s", h.linkDir())
	}
	return h.linkDir(), nil
}
