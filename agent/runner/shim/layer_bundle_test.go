//go:build linux

package shim

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
)

func TestTheBundleStaysAsItIsWhileEveryInputHasItsLayer(t *testing.T) {
	run := t.TempDir() // It has no bundle, so a change would be an error.
	missing := filepath.Join(run, "missing")
	i := &Isolation{Layers: []Layer{{At: "/inputs/a"}},
		Stage: []Staged{{From: "/inputs/a", At: run}, {From: "/inputs/a", At: missing, ReadOnly: true}, {From: "/data", At: missing}}}
	expect.NoError(t, markReadOnlyInputs(run, i))
	i.Stage[0].At = missing
	expect.Equal[error](t, "an input that cannot be judged", markReadOnlyInputs(run, i), unix.ENOENT)
}
