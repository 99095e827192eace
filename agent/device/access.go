package device

import (
	"cmp"
	"context"
	"slices"
	"strings"

	cdi "tags.cncf.io/container-device-interface/specs-go"

	"github.com/sluice-project/sluice/workload"
)

// Access is what a workload needs of the node to use its devices, and what it must not reach.
type Access struct {
	// Nodes are the device nodes of its own devices, and Foreign those of all others. A node that all
	// workloads share is in neither list.
	Nodes, Foreign []string
	// Readable are further paths that a confined workload must be able to read.
	Readable []string
	// SearchDir has the driver's libraries and programs, if the system's folders lack them. A container gets Files instead.
	SearchDir string
	// Files finds what a container needs besides Nodes. It is nil if that is nothing.
	Files FindFiles
}

// WithSearchDir returns an environment whose paths for libraries and programs end with an Access.SearchDir.
func WithSearchDir(env []string, dir string) []string {
	if dir == "" {
		return env
	}
	for _, prefix := range []string{"LD_LIBRARY_PATH=", "PATH="} {
		var others []string
		path := dir
		for _, variable := range env {
			if value, found := strings.CutPrefix(variable, prefix); found {
				path = strings.TrimPrefix(value+":"+dir, ":")
			} else {
				others = append(others, variable)
			}
		}
		env = append(others, prefix+path)
	}
	return env
}

// FindFiles returns the files that a container with these devices needs. It searches the node's disk.
type FindFiles func(uuids []string) (Files, error)

// Files are a driver's additions to a container.
type Files struct {
	// Edits hold shared device nodes, mounts, variables and hooks, as the Container Device Interface has them.
	Edits cdi.ContainerEdits
	// Libraries maps each name under which programs load a library to its file on the node. They appear in
	// LibraryDir. The map is empty where the hooks in Edits register the libraries.
	Libraries  map[string]string
	LibraryDir string
}

// Accessor is a driver whose devices are opened by workloads themselves.
type Accessor interface {
	// Access prepares the node for a workload on these devices, and says what the workload needs.
	// Without any device, it only lists Foreign. Unavailable: a node is missing and cannot be made.
	Access(ctx context.Context, uuids []string) (Access, error)
}

// FilesChecker is a driver that reads a site's own description of its Files.
type FilesChecker interface {
	// CheckFiles returns an error if that description is broken or out of date.
	CheckFiles() error
}

// Access asks every driver what a workload on these devices needs. A share needs what its card needs.
func (s *Set) Access(ctx context.Context, ids []workload.DeviceID) (Access, error) {
	var all Access
	for _, d := range s.drivers {
		accessor, ok := d.(Accessor)
		if !ok {
			continue
		}
		a, err := accessor.Access(ctx, s.cardsOf(d, ids))
		if err != nil {
			return Access{}, err
		}
		all.Nodes = append(all.Nodes, a.Nodes...)
		all.Foreign = append(all.Foreign, a.Foreign...)
		all.Readable = append(all.Readable, a.Readable...)
		all.SearchDir = cmp.Or(all.SearchDir, a.SearchDir)
		if a.Files != nil {
			all.Files = a.Files
		}
	}
	slices.Sort(all.Foreign)
	all.Foreign = slices.DeleteFunc(slices.Compact(all.Foreign), func(node string) bool { return slices.Contains(all.Nodes, node) })
	return all, nil
}

// cardsOf returns the names under which a driver knows those of the devices that are its own.
func (s *Set) cardsOf(d Driver, ids []workload.DeviceID) (uuids []string) {
	for _, id := range ids {
		if e, err := s.entry(id); err == nil && e.device.Driver == d.Name() {
			card, _ := workload.CardOf(e.device.UUID)
			uuids = append(uuids, card)
		}
	}
	return uuids
}

// CheckFiles returns the first complaint of a FilesChecker.
func (s *Set) CheckFiles() error {
	for _, d := range s.drivers {
		if c, ok := d.(FilesChecker); ok {
			if err := c.CheckFiles(); err != nil {
				return err
			}
		}
	}
	return nil
}
