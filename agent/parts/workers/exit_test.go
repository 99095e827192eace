package workers

import (
	"testing"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAnExitKeepsItsShimsWarning(t *testing.T) {
	got := RecordedExit("j7", runner.Ended{Exit: shim.Exit{Warning: "lost files"}})
	expect.Equal(t, "the exit", got, reconcile.Exited{Run: "j7", Warning: "lost files"})
}
