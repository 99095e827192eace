package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAHeavyUserStandsBehindUntilItsTurn(t *testing.T) {
	w := sharedWorld(t, "borrow: 9 GPU", "borrow: 9 GPU")
	w.node("n1", "north", "g1", 3)
	w.submit("heavy", 2, "1", of("red"))
	w.submit("light", 1, "1", of("blue"))
	w.run()
	id := w.submit("waits", 1, "1", of("red"))
	w.submit("waits-too", 1, "1", of("blue"))
	w.pass(turnAfter / 2)
	expect.Equal(t, "first after half a day", w.composed().queue.byStrength()[0].id, id+1)
	w.pass(turnAfter / 2)
	expect.Equal(t, "first after a day", w.composed().queue.byStrength()[0].id, id)
}
