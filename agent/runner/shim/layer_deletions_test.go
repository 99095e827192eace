//go:build linux

package shim

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestALayerTakesTheDeletionsOfEveryNodeAndNoOtherList(t *testing.T) {
	home := t.TempDir()
	for name, list := range map[string]string{"data.deleted": "first\x00", "data.deleted.2": "third\x00", "data.deleted.new": "unfinished\x00",
		"data.deleted.0": "no node's\x00", "other.deleted": "another input's\x00"} {
		expect.NoError(t, os.WriteFile(filepath.Join(home, name), []byte(list), 0o644))
	}
	l := Layer{Home: home, Upper: "data"}
	upper, err := l.inUpper(Reach{}, restoreDeletions)
	expect.NoError(t, err)
	defer upper.Close()

	expect.NoError(t, l.RecordDeletions(Reach{}, 1))
	list, err := os.ReadFile(filepath.Join(home, "data.deleted.1"))
	expect.NoError(t, err)
	expect.Equal(t, "the second node's list", slices.Sorted(strings.SplitAfterSeq(string(list), "\x00")), []string{"", "first\x00", "third\x00"})
}
