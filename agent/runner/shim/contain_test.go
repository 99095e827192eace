//go:build linux

package shim

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestEachVersionOfCgroupsFreezesInItsOwnWords(t *testing.T) {
	for _, c := range []struct{ kind, control, freeze, thaw, state, frozen, running string }{
		{ContainCgroup2, "cgroup.freeze", "1", "0", "cgroup.events", "populated 1\nfrozen 1\n", "populated 1\nfrozen 0\n"},
		{ContainFreezer, "freezer.state", "FROZEN", "THAWED", "freezer.state", "FROZEN\n", "FREEZING\n"},
	} {
		box := containment{kind: c.kind, dir: t.TempDir()}
		write := func(name, text string) {
			expect.NoError(t, os.WriteFile(filepath.Join(box.dir, name), []byte(text), 0o644))
		}
		order := func() string {
			text, err := os.ReadFile(filepath.Join(box.dir, c.control))
			expect.NoError(t, err)
			return string(text)
		}
		write(c.control, "")
		box.setFrozen(true)
		expect.Equal(t, c.kind+": the order to freeze", order(), c.freeze)
		write(c.state, c.running)
		expect.Equal(t, c.kind+": frozen before the kernel says so", box.isFrozen(), false)
		write(c.state, c.frozen)
		expect.Equal(t, c.kind+": frozen afterwards", box.isFrozen(), true)
		box.freezeKill()
		expect.Equal(t, c.kind+": the last order of a kill", order(), c.thaw)
	}
}
