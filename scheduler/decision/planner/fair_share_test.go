package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestPastUseLowersAClaimByAtMostOnePercent(t *testing.T) {
	own := claim{factor: workload.One, age: 500}
	expect.Equal(t, "behind two", member{behind: 2, age: 100, level: guaranteed}.claim(own), claim{factor: 999_800, age: 100, level: guaranteed})
	expect.Equal(t, "behind a thousand", member{behind: 1000}.claim(own), claim{factor: 990_000})
}

func TestAHeavyUsersWaitCountsNoMoreThanARunningRivalsUntilItsTurn(t *testing.T) {
	w := sharedWorld(t, "borrow: 9 GPU", "borrow: 9 GPU")
	w.node("n1", "north", "g1", 3)
	w.submit("heavy", 2, "1", of("red"))
	w.submit("light", 1, "1", of("blue"))
	w.run()
	id := w.submit("waits", 1, "1", of("red"))
	w.submit("waits-too", 1, "1", of("blue"))
	w.pass(agingSpan / 2)
	expect.Equal(t, "age after half a day", w.composed().queue.claims[id].age, 0)
	w.pass(agingSpan / 2)
	expect.Equal(t, "age after a day", w.composed().queue.claims[id].age, workload.One)
}
