package oci

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// Edits are what devices add to a container.
type Edits struct {
	Env     []string
	Mounts  []Mount
	Devices []Device
	Groups  []uint32
	Hooks   []cdiHook
}

// Host is where device descriptions lie; empty fields stand for the usual.
type Host struct {
	CDI  []string // directories of CDI specifications; later ones win
	Dev  string
	Libs []string // directories of the driver's libraries
	Bin  string
}

// CDIKind is the kind under which NVIDIA's toolkit describes GPUs.
const CDIKind = "nvidia.com/gpu"

// A CDI specification, as far as containers need it.
type (
	cdiSpec struct {
		Version string    `json:"cdiVersion"`
		Kind    string    `json:"kind"`
		Devices []cdiUnit `json:"devices"`
		Edits   cdiEdits  `json:"containerEdits"`
		file    string
	}
	cdiUnit struct {
		Name  string   `json:"name"`
		Edits cdiEdits `json:"containerEdits"`
	}
	cdiEdits struct {
		Env    []string   `json:"env"`
		Nodes  []cdiNode  `json:"deviceNodes"`
		Mounts []cdiMount `json:"mounts"`
		Hooks  []cdiHook  `json:"hooks"`
		Groups []uint32   `json:"additionalGids"`
	}
	cdiNode struct {
		Path     string  `json:"path"`
		HostPath string  `json:"hostPath"`
		Type     string  `json:"type"`
		Major    int64   `json:"major"`
		Minor    int64   `json:"minor"`
		Mode     *uint32 `json:"fileMode"`
		UID      *uint32 `json:"uid"`
		GID      *uint32 `json:"gid"`
	}
	cdiMount struct {
		Host      string   `json:"hostPath"`
		Container string   `json:"containerPath"`
		Type      string   `json:"type"`
		Options   []string `json:"options"`
	}
	cdiHook struct {
		Name    string   `json:"hookName"`
		Path    string   `json:"path"`
		Args    []string `json:"args"`
		Env     []string `json:"env"`
		Timeout *int     `json:"timeout"`
	}
)

// hooks sorts by the moment at which the runtime runs them. Their environment
// is the specification's alone: one that took the image's would let an image
// load a library into it (CVE-2025-23266).
func (e Edits) hooks() *Hooks {
	if len(e.Hooks) == 0 {
		return nil
	}
	h := &Hooks{}
	for _, c := range e.Hooks {
		env := c.Env
		if env == nil {
			env = []string{}
		}
		hook := Hook{Path: c.Path, Args: c.Args, Env: env, Timeout: c.Timeout}
		switch c.Name {
		case "createRuntime", "prestart":
			h.CreateRuntime = append(h.CreateRuntime, hook)
		case "createContainer":
			h.CreateContainer = append(h.CreateContainer, hook)
		case "startContainer":
			h.StartContainer = append(h.StartContainer, hook)
		}
	}
	return h
}

// GPUs are the edits for some GPUs: by the node's CDI specification where it
// has one that names them, else of our own making. nodes are their device
// nodes, by UUID. An error is a HostError.
func GPUs(host Host, uuids []string, nodes map[string]string) (Edits, error) {
	e, err := host.edits(uuids, nodes)
	if err != nil {
		return e, HostError{err}
	}
	return e, nil
}

func (h Host) edits(uuids []string, nodes map[string]string) (Edits, error) {
	if len(nodes) == 0 {
		return Edits{}, nil
	}
	spec, ok, err := h.find()
	if err != nil {
		return Edits{}, err
	}
	if !ok {
		return h.own(uuids, nodes)
	}
	var e Edits
	if err := e.add(spec.Edits); err != nil {
		return e, err
	}
	for _, uuid := range uuids {
		i := slices.IndexFunc(spec.Devices, func(u cdiUnit) bool { return u.Name == uuid })
		if i < 0 { // toolkits before 1.15 name GPUs by their index alone
			i = slices.IndexFunc(spec.Devices, func(u cdiUnit) bool { return u.only(nodes[uuid]) })
		}
		if i < 0 {
			return e, workload.Errorf(workload.Unavailable, "the node's CDI specification does not know %s", uuid).
				Hint("run nvidia-ctk cdi generate --device-name-strategy=uuid --output=/etc/cdi/nvidia.yaml")
		}
		if err := e.add(spec.Devices[i].Edits); err != nil {
			return e, err
		}
	}
	return e, nil
}

// only reports whether a unit is the one GPU that has a node, and no other.
func (u cdiUnit) only(node string) bool {
	var gpus []string
	for _, n := range u.Edits.Nodes {
		if name := filepath.Base(n.Path); strings.HasPrefix(name, "nvidia") && strings.Trim(name[len("nvidia"):], "0123456789") == "" {
			gpus = append(gpus, name)
		}
	}
	return len(gpus) == 1 && gpus[0] == filepath.Base(node)
}

// find reads the specification of GPUs; of two the later directory's wins, and
// within one directory the later name.
func (h Host) find() (found cdiSpec, ok bool, err error) {
	dirs := h.CDI
	if dirs == nil {
		dirs = []string{"/etc/cdi", "/var/run/cdi"}
	}
	var broken error
	for _, dir := range dirs {
		files, _ := filepath.Glob(filepath.Join(dir, "*"))
		for _, f := range files {
			if ext := filepath.Ext(f); ext != ".json" && ext != ".yaml" && ext != ".yml" {
				continue
			}
			s, err := readCDI(f)
			if err != nil { // perhaps another vendor's: the others count
				broken = workload.Errorf(workload.Unavailable, "CDI specification %s: %w", f, err).
					Hint("generate it again: nvidia-ctk cdi generate --output=%s", f)
				continue
			}
			if s.Kind == CDIKind {
				found, ok = s, true
				found.file = f
			}
		}
	}
	if !ok {
		return found, false, broken
	}
	return found, true, nil
}

func readCDI(path string) (s cdiSpec, err error) {
	data, err := readLimited(path)
	if err == nil && filepath.Ext(path) != ".json" {
		data, err = yaml.YAMLToJSON(data)
	}
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	return s, err
}

func (e *Edits) add(c cdiEdits) error {
	e.Env = append(e.Env, c.Env...)
	e.Groups = append(e.Groups, c.Groups...)
	e.Hooks = append(e.Hooks, c.Hooks...)
	for _, m := range c.Mounts {
		kind, options := m.Type, m.Options
		if kind == "" {
			kind = "bind"
		}
		if !slices.Contains(options, "bind") && !slices.Contains(options, "rbind") && kind == "bind" {
			options = append([]string{"rbind"}, options...)
		}
		e.Mounts = append(e.Mounts, Mount{m.Container, kind, m.Host, options})
	}
	for _, n := range c.Nodes {
		d := Device{Path: n.Path, Type: n.Type, Major: n.Major, Minor: n.Minor, Mode: n.Mode, UID: n.UID, GID: n.GID}
		if d.Type == "" || d.Major == 0 {
			host := n.HostPath
			if host == "" {
				host = n.Path
			}
			if err := d.stat(host); err != nil {
				return err
			}
		}
		if !slices.ContainsFunc(e.Devices, func(o Device) bool { return o.Path == d.Path }) {
			e.Devices = append(e.Devices, d)
		}
	}
	return nil
}

func (d *Device) stat(path string) error {
	var s unix.Stat_t
	if err := unix.Stat(path, &s); err != nil {
		return workload.Errorf(workload.Unavailable, "device %s: %w", path, err)
	}
	switch s.Mode & unix.S_IFMT {
	case unix.S_IFCHR:
		d.Type = "c"
	case unix.S_IFBLK:
		d.Type = "b"
	default:
		return workload.Errorf(workload.Unavailable, "%s is not a device", path)
	}
	mode := s.Mode & 0o777
	d.Major, d.Minor, d.Mode = int64(unix.Major(s.Rdev)), int64(unix.Minor(s.Rdev)), &mode
	return nil
}

// RDMA adds the nodes by which NCCL reaches other machines over InfiniBand and
// RoCE, where the node has any.
func (e *Edits) RDMA(dev string) error {
	nodes, _ := filepath.Glob(filepath.Join(dev, "infiniband", "*"))
	for _, path := range nodes {
		name := filepath.Base(path)
		if name != "rdma_cm" && !strings.HasPrefix(name, "uverbs") {
			continue // for those who manage the fabric
		}
		d := Device{Path: "/dev/infiniband/" + name}
		if err := d.stat(path); err != nil {
			return err
		}
		e.Devices = append(e.Devices, d)
	}
	return nil
}

// Where the driver's libraries appear in a container that no toolkit has
// prepared: a directory of their own, put first in the loader's search.
const driverDir = "/run/nvidia-driver"

// shared nodes belong to the driver and not to one GPU.
var shared = []string{"nvidiactl", "nvidia-uvm", "nvidia-uvm-tools", "nvidia-modeset"}

// libraries of the driver that CUDA programs load.
var libraries = []string{"libcuda.so.1", "libnvidia-ml.so.1", "libnvidia-ptxjitcompiler.so.1", "libnvidia-nvvm.so.4", "libnvidia-gpucomp.so", "libcudadebugger.so.1",
	"libnvcuvid.so.1", "libnvidia-encode.so.1", "libnvidia-opticalflow.so.1"}

// own makes the edits where no toolkit is installed: the device nodes, the
// driver's libraries and its tool.
func (h Host) own(uuids []string, nodes map[string]string) (Edits, error) {
	var e Edits
	dev := h.Dev
	if dev == "" {
		dev = "/dev"
	}
	add := func(path string) error {
		d := Device{Path: filepath.Join("/dev", filepath.Base(path))}
		if err := d.stat(path); err != nil {
			return err
		}
		e.Devices = append(e.Devices, d)
		return nil
	}
	for _, name := range shared {
		path := filepath.Join(dev, name)
		if _, err := os.Stat(path); err == nil {
			if err := add(path); err != nil {
				return e, err
			}
		}
	}
	for _, uuid := range uuids {
		if node := nodes[uuid]; node != "" {
			if err := add(node); err != nil {
				return e, err
			}
		}
	}
	dirs := h.Libs
	if dirs == nil {
		dirs = []string{"/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64", "/usr/lib"}
	}
	for _, lib := range libraries {
		for _, dir := range dirs {
			real, err := filepath.EvalSymlinks(filepath.Join(dir, lib))
			if err != nil {
				continue
			}
			e.Mounts = append(e.Mounts, bind(real, driverDir+"/lib/"+lib, "ro"))
			break
		}
	}
	bin := h.Bin
	if bin == "" {
		bin = "/usr/bin"
	}
	if tool := filepath.Join(bin, "nvidia-smi"); exists(tool) {
		e.Mounts = append(e.Mounts, bind(tool, driverDir+"/bin/nvidia-smi", "ro"))
	}
	if len(e.Mounts) > 0 {
		e.Env = []string{"LD_LIBRARY_PATH=" + strings.Join([]string{driverDir + "/lib", "/usr/local/nvidia/lib64", "/usr/local/cuda/lib64"}, ":")}
	}
	return e, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
