package startup

import (
	"runtime/debug"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestTheStartCollectsLessGarbageUnlessTheUserHasChosen(t *testing.T) {
	const chosen = 150
	defer debug.SetGCPercent(debug.SetGCPercent(chosen))
	for variable, want := range map[string]int{"": gcPercent, "150": chosen} {
		t.Setenv("GOGC", variable)
		expect.Equal(t, "the setting to return to", delayCollection(), chosen)
		expect.Equal(t, "the setting with GOGC="+variable, debug.SetGCPercent(chosen), want)
	}
	End()
	expect.Equal(t, "the setting after the start", debug.SetGCPercent(chosen), usualGCPercent)
}
