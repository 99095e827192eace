package supervise

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUndoneChangeNamesItsUserAndPool(t *testing.T) {
	for stray, words := range map[workload.PoolSlot]string{{Pool: "other:1", User: "stranger"}: "stranger at other:1", {}: "no pool"} {
		var s Steering
		s.Strayed(1, stray, false)
		want := workload.Outside{Undone: "somebody set it to work for " + words + ", and Sluice has undone that (change 1)", UndoneUser: stray.User}
		expect.Equal(t, "seen", s.Outside(1), want)
	}
}
