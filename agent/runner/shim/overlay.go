//go:build linux

package shim

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Overlay is a writable view of a directory that others use too. What is written
// lives in memory and ends with the workload.
type Overlay struct {
	Lower string `json:"lower"`
	At    string `json:"at"` // an empty directory
}

// mount makes it, in the workload's own mount namespace.
func (o Overlay) mount() error {
	if err := unix.Mount("layer", o.At, "tmpfs", unix.MS_NODEV|unix.MS_NOSUID, "mode=0755,size=1g"); err != nil {
		return err
	}
	upper, work := filepath.Join(o.At, "upper"), filepath.Join(o.At, "work")
	for _, dir := range []string{upper, work} {
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
	}
	return unix.Mount("root", o.At, "overlay", unix.MS_NODEV|unix.MS_NOSUID, overlayOptions(o.Lower, upper, work))
}

func overlayOptions(lower, upper, work string) string {
	quote := strings.NewReplacer(`\`, `\\`, ":", `\:`, ",", `\,`).Replace
	return fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", quote(lower), quote(upper), quote(work))
}
