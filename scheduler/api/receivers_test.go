package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyThoseWhoSeeTheFleetLearnThatNobodyIsNotified(t *testing.T) {
	n := newNeighbours(t)
	for name, want := range map[string]bool{"ada": true, "rita": false} {
		status := n.want(200, name, "GET", "status", "")
		expect.Equal(t, name+" is told", strings.Contains(status, `"unnotified":["critical","warning"]`), want)
	}
}
