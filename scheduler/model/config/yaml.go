package config

import "github.com/sluice-project/sluice/workload"

// PlainYAML refuses what the YAML library must not see: text that is too large, too
// deep, or uses anchors, aliases and tags.
func PlainYAML(file string, data []byte) error {
	if f, bad := scan(data); bad {
		return workload.Errorf(workload.Invalid, "%s: byte %d: %s", file, f.offset, f.text)
	}
	return nil
}
