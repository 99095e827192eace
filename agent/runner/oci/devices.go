//go:build linux

package oci

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
	cdi "tags.cncf.io/container-device-interface/specs-go"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/environ"
)

// Edits are what devices add to a container.
type Edits struct {
	Env     []string
	Mounts  []Mount
	Devices []Device
	Groups  []uint32
	Hooks   []*cdi.Hook
	// LibraryDir is appended to the container's LD_LIBRARY_PATH, whoever has set that.
	LibraryDir string
}

// HostError is a fault of the node's support for containers, which is no fault of a job.
type HostError struct{ error }

func (e HostError) Unwrap() error { return e.error }

// DeviceEdits returns the edits that give a container of an image its devices. dev is the node's
// directory of device nodes. An error is a HostError.
func DeviceEdits(image Image, dev string, access device.Access, uuids []string) (Edits, error) {
	var e Edits
	if access.Files != nil {
		files, err := access.Files(uuids)
		if err == nil {
			err = e.add(files.Edits)
		}
		if err != nil {
			return e, HostError{err}
		}
		e.addLibraries(image, files)
	}
	for _, node := range access.Nodes {
		if err := e.addNode(node, filepath.Join("/dev", strings.TrimPrefix(node, dev))); err != nil {
			return e, HostError{err}
		}
	}
	return e, nil
}

func (e *Edits) add(c cdi.ContainerEdits) error {
	e.Env, e.Groups, e.Hooks = c.Env, c.AdditionalGIDs, c.Hooks
	for _, m := range c.Mounts {
		kind, options := cmp.Or(m.Type, "bind"), m.Options
		if kind == "bind" && !slices.Contains(options, "bind") && !slices.Contains(options, "rbind") {
			options = append([]string{"rbind"}, options...)
		}
		e.Mounts = append(e.Mounts, Mount{m.ContainerPath, kind, m.HostPath, options})
	}
	for _, n := range c.DeviceNodes {
		if err := e.addNode(cmp.Or(n.HostPath, n.Path), n.Path); err != nil {
			return err
		}
	}
	return nil
}

// addLibraries mounts a driver's libraries twice. Their own directory serves every image through
// LD_LIBRARY_PATH. The image's system directory serves a script that replaces that variable.
func (e *Edits) addLibraries(image Image, files device.Files) {
	if len(files.Libraries) == 0 {
		return
	}
	e.LibraryDir = files.LibraryDir
	dirs := []string{files.LibraryDir}
	triplet := map[string]string{"amd64": "x86_64-linux-gnu", "arm64": "aarch64-linux-gnu"}[runtime.GOARCH]
	for _, dir := range []string{"/usr/lib/" + triplet, "/usr/lib64", "/usr/lib"} {
		if info, err := os.Lstat(filepath.Join(image.Root, dir)); err == nil && info.IsDir() {
			dirs = append(dirs, dir)
			break
		}
	}
	for _, dir := range dirs {
		for _, name := range slices.Sorted(maps.Keys(files.Libraries)) {
			path := filepath.Join(dir, name)
			// A mount follows a link, and would cover another file of the image or find none.
			if info, err := os.Lstat(filepath.Join(image.Root, path)); err != nil || info.Mode().IsRegular() {
				e.Mounts = append(e.Mounts, bind(files.Libraries[name], path, "ro"))
			}
		}
	}
}

// addNode copies a device node with its owner and mode, so that a container can open no more than a
// plain process of the same account.
func (e *Edits) addNode(host, path string) error {
	if slices.ContainsFunc(e.Devices, func(d Device) bool { return d.Path == path }) {
		return nil
	}
	var s unix.Stat_t
	if err := unix.Stat(host, &s); err != nil {
		return workload.Errorf(workload.Unavailable, "device %s: %w", host, err)
	}
	kind := map[uint32]string{unix.S_IFCHR: "c", unix.S_IFBLK: "b"}[s.Mode&unix.S_IFMT]
	if kind == "" {
		return workload.Errorf(workload.Unavailable, "%s is not a device", host)
	}
	mode := s.Mode & 0o777
	e.Devices = append(e.Devices, Device{Path: path, Type: kind, Major: int64(unix.Major(s.Rdev)), Minor: int64(unix.Minor(s.Rdev)), Mode: &mode, UID: &s.Uid, GID: &s.Gid})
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
		if err := e.addNode(path, "/dev/infiniband/"+name); err != nil {
			return err
		}
	}
	return nil
}

// withLibraryDir appends LibraryDir to the library path of a merged environment. It comes last, as the
// loader's cache does, so that an image's own libraries keep their precedence.
func (e Edits) withLibraryDir(env []string) []string {
	if e.LibraryDir == "" {
		return env
	}
	const prefix = "LD_LIBRARY_PATH="
	path := e.LibraryDir
	for _, kv := range env {
		if own, ok := strings.CutPrefix(kv, prefix); ok && own != "" {
			path = own + ":" + path
		}
	}
	return environ.Merge(env, []string{prefix + path})
}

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
		switch c.HookName {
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
