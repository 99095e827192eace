package leader

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAFrozenClusterNeedsAPlanOfRequiredStops(t *testing.T) {
	const ban = "---\n{kind: Calendar, name: law, forbids: [mine]}\n---\n"
	for freeze, want := range map[string]bool{frozenBy("cold"): true, "{kind: Tenant, name: other}": false} {
		c := ready(t, 1)
		c.carryOut(new(Rounds), c.decide())
		c.write(2, policy+ban+freeze)
		_, got := requiredStops(c.s.View(), at(0))
		expect.Equal(t, freeze, got, want)
	}
}
