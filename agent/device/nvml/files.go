package nvml

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	cdi "tags.cncf.io/container-device-interface/specs-go"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/nvml/devfs"
	"github.com/sluice-project/sluice/workload"
)

// Host is the installation of NVIDIA's driver below a root directory. The zero Host is this machine.
type Host struct{ Root string }

const (
	// cdiKind is the kind under which NVIDIA's toolkit describes GPUs.
	cdiKind = "nvidia.com/gpu"
	// libraryDir holds the driver's libraries in a container that no hook of the toolkit prepares.
	libraryDir = "/run/nvidia-driver/lib"
)

func (h Host) root() string { return cmp.Or(h.Root, "/") }

func (h Host) devfs() devfs.Root { return devfs.Root(h.root()) }

// Files is a device.FindFiles. It follows the site's CDI specification while that is current, and asks
// the toolkit's generator otherwise. The nodes of GPUs never come from a specification, because their
// numbers change with a reboot or a new MIG layout.
func (h Host) Files(uuids []string) (f device.Files, err error) {
	if spec, _ := h.siteSpec(); spec != nil { // CheckFiles reports the error.
		f.Edits = editsOf(spec, uuids)
	} else if f, err = h.generatedFiles(); err != nil {
		return f, err
	}
	for _, path := range h.devfs().Shared() {
		inside := filepath.Join("/", strings.TrimPrefix(path, h.root()))
		f.Edits.DeviceNodes = append(f.Edits.DeviceNodes, &cdi.DeviceNode{Path: inside, HostPath: path})
	}
	return f, nil
}

// editsOf joins a specification's common edits and those of some GPUs, without NVIDIA's own nodes.
func editsOf(spec *cdi.Spec, uuids []string) cdi.ContainerEdits {
	e := spec.ContainerEdits
	for _, d := range spec.Devices {
		if slices.Contains(uuids, d.Name) {
			own := d.ContainerEdits
			e.Env = append(e.Env, own.Env...)
			e.DeviceNodes = append(e.DeviceNodes, own.DeviceNodes...)
			e.Mounts = append(e.Mounts, own.Mounts...)
			e.Hooks = append(e.Hooks, own.Hooks...)
			e.AdditionalGIDs = append(e.AdditionalGIDs, own.AdditionalGIDs...)
		}
	}
	e.DeviceNodes = slices.DeleteFunc(e.DeviceNodes, func(n *cdi.DeviceNode) bool {
		return strings.HasPrefix(n.Path, "/dev/nvidia") || !exists(cmp.Or(n.HostPath, n.Path))
	})
	return e
}

// siteSpec returns the site's CDI specification of GPUs, or nil if it has no usable one. The error says why
// one that exists is not used. Of two files, the later directory wins, and then the later name.
func (h Host) siteSpec() (*cdi.Spec, error) {
	var found *cdi.Spec
	var file string
	var broken error
	for _, dir := range []string{"etc/cdi", "var/run/cdi"} {
		paths, _ := filepath.Glob(filepath.Join(h.root(), dir, "*"))
		for _, path := range paths {
			if !slices.Contains([]string{".json", ".yaml", ".yml"}, filepath.Ext(path)) {
				continue
			}
			spec, err := readSpec(path)
			switch {
			case err != nil && strings.Contains(filepath.Base(path), "nvidia"):
				broken = unusedSpec(path, "cannot be read: "+workload.OneLine(err.Error(), 200))
			case err == nil && spec.Kind == cdiKind:
				found, file = spec, path
			}
		}
	}
	if found == nil {
		return nil, broken
	}
	for _, m := range found.ContainerEdits.Mounts { // An update of the driver renames its libraries.
		if cmp.Or(m.Type, "bind") == "bind" && !exists(m.HostPath) {
			return nil, unusedSpec(file, "is out of date: "+m.HostPath+" is gone")
		}
	}
	return found, nil
}

func unusedSpec(file, why string) error {
	return workload.Errorf(workload.Unavailable, "%s %s; Sluice finds the driver's files for containers by itself meanwhile", file, why).
		Hint("nvidia-ctk cdi generate --output=%s", file)
}

// readSpec reads YAML or JSON. It accepts unknown keys, which a newer toolkit may write.
func readSpec(path string) (*cdi.Spec, error) {
	data, err := os.ReadFile(path)
	if err == nil && filepath.Ext(path) != ".json" {
		data, err = yaml.YAMLToJSON(data)
	}
	if err != nil {
		return nil, err
	}
	var spec cdi.Spec
	if err := json.Unmarshal(data, &spec); err != nil {
		return nil, err
	}
	if hasEmptyEntry(spec.ContainerEdits) || slices.ContainsFunc(spec.Devices, func(d cdi.Device) bool { return hasEmptyEntry(d.ContainerEdits) }) {
		return nil, workload.Errorf(workload.Invalid, "a list has an empty entry")
	}
	return &spec, nil
}

func hasEmptyEntry(e cdi.ContainerEdits) bool {
	return slices.Contains(e.DeviceNodes, nil) || slices.Contains(e.Mounts, nil) || slices.Contains(e.Hooks, nil)
}

// generatedFiles sorts the generator's mounts into libraries and other files. The generator leaves links
// and the loader's cache to a program of the toolkit, which a node need not have.
func (h Host) generatedFiles() (device.Files, error) {
	mounts, err := generateMounts(cmp.Or(h.driverRoot().path, h.root()))
	if err != nil {
		return device.Files{}, workload.Errorf(workload.Unavailable, "the driver's files for containers were not found: %w", err).
			Hint("install the driver again, or run nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml")
	}
	f := device.Files{Libraries: map[string]string{}, LibraryDir: libraryDir}
	for _, m := range mounts {
		name := filepath.Base(m.HostPath)
		switch {
		case strings.HasPrefix(m.ContainerPath, "/tmp/"): // Any account may have put a link there.
		case strings.HasPrefix(name, "lib") && strings.Contains(name, ".so."):
			for _, alias := range namesOf(m.HostPath) {
				f.Libraries[alias] = m.HostPath
			}
		default:
			f.Edits.Mounts = append(f.Edits.Mounts, m)
		}
	}
	if file, ok := f.Libraries["libcuda.so.1"]; ok { // Many programs expect this name, which only development packages have.
		f.Libraries["libcuda.so"] = file
	}
	return f, nil
}

// namesOf returns the name of a library's file and of the links to it in the same directory.
func namesOf(library string) []string {
	dir, name := filepath.Split(library)
	stem, _, _ := strings.Cut(name, ".so.")
	names := []string{name}
	candidates, _ := filepath.Glob(filepath.Join(dir, stem+".so*"))
	for _, path := range candidates {
		if target, err := filepath.EvalSymlinks(path); err == nil && path != library && filepath.Base(target) == name {
			names = append(names, filepath.Base(path))
		}
	}
	return names
}
