package workload

import "strings"

// The functions of this file read the wording of released versions. They serve log entries
// from before version 12 and reports of older agents, which lack the typed fields. The
// wording here is frozen: it must not follow a change of today's messages.

// releasedNodeFigure reports whether a figure without a role names a node.
func releasedNodeFigure(f Figure) bool { return f.Role == "" && f.Name == "node" }

// releasedPartitioned reports whether the note of a device says that it has MIG instances.
func releasedPartitioned(note string) bool { return strings.HasPrefix(note, "cut into") }

// releasedIsolation reads the text of the driver "isolation".
func releasedIsolation(text string) Isolation {
	works, _, _ := strings.Cut(text, "; not: ")
	return Isolation{
		OwnAccounts:    strings.Contains(works, "own accounts"),
		PIDNamespace:   strings.Contains(works, "pid namespace"),
		MountNamespace: strings.Contains(works, "mount namespace"),
		TenantNetwork:  strings.Contains(works, "tenant network"),
	}
}
