package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestADirectoryIsSharedBelowASitesSharedPath(t *testing.T) {
	w := newWorld(t, northHaving("power: {cap: 1MW}, sharedPaths: [/nfs]"))
	for dir, want := range map[string]bool{"/nfs/runs": true, "/nfs2": false} {
		expect.Equal(t, dir, SharedAnywhere(w.docs, dir), want)
	}
}
