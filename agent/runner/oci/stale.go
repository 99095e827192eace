package oci

import (
	"cmp"

	"github.com/sluice-project/sluice/workload"
)

// HostError is a fault of the node's support for containers, which is no fault of a job.
type HostError struct{ error }

func (e HostError) Unwrap() error { return e.error }

// Current returns the host without its CDI specification if that is out of date.
func (h Host) Current() Host {
	if h.Stale() != nil {
		h.CDI = []string{}
	}
	return h
}

// Stale returns an error where the node's CDI specification describes an earlier driver.
func (h Host) Stale() error {
	if spec, found, _ := h.find(); found { // GPUs reports an unreadable specification.
		return spec.stale()
	}
	return nil
}

// stale looks for the files that a specification names: an update of the driver renames its
// libraries, and a reboot may renumber its device nodes.
func (s cdiSpec) stale() error {
	outdated := func(what string) error {
		return workload.Errorf(workload.Unavailable, "%s is out of date: %s; containers get Sluice's own list of the driver's files meanwhile", s.file, what).
			Hint("nvidia-ctk cdi generate --output=%s", s.file)
	}
	for _, m := range s.Edits.Mounts {
		if (m.Type == "" || m.Type == "bind") && !exists(m.Host) {
			return outdated(m.Host + " is gone")
		}
	}
	for _, n := range s.Edits.Nodes {
		var now Device
		if path := cmp.Or(n.HostPath, n.Path); n.Major != 0 && now.stat(path) == nil && now.Major != n.Major {
			return outdated(path + " has another number")
		}
	}
	return nil
}
