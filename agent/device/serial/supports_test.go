package serial

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestEachProductIsListedOnceAsMinedOnOrAsNotStarted(t *testing.T) {
	var mined, listed []string
	for _, row := range new(Driver).Supports() {
		if found, isChip := strings.CutPrefix(row.Note, "mined on directly; found as "); isChip {
			names := strings.Split(found, ", ")
			mined = append(mined, names[:len(names)-1]...) // The last is any named port.
		} else {
			listed = append(listed, strings.TrimSuffix(row.Hardware, " with bitaxe-raw"))
		}
	}
	expect.Equal(t, "mined on", mined, []string{"GekkoScience R909", "GekkoScience CompacF"})
	var others []string
	for _, q := range products {
		if !slices.Contains(mined, q.name) {
			others = append(others, q.name)
		}
	}
	expect.Equal(t, "only listed", listed, others)
}
