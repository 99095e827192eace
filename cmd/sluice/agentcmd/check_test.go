package agentcmd

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device/checkup"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACheckPrintsEachResultWithItsAdviceAndCountsThoseOfTheImage(t *testing.T) {
	var out strings.Builder
	a := &command.App{Printer: output.Printer{Out: &out}}
	results := []checkup.Result{{Check: "read", Status: checkup.Passed, Text: "it answers"},
		{Check: "limit", Status: checkup.Warning, Text: "it is low", Next: "raise it"}}
	printResults(a, "GPU-1", results)
	report := checkup.Report{Driver: workload.DriverStatus{State: workload.DriverOK}, Devices: []checkup.Device{{Results: results, InImage: results[:1]}}}
	expect.NoError(t, checkVerdict(a, report))
	expect.Equal(t, "the output", out.String(), `GPU-1
  read         ok       it answers
  limit        warning  it is low; raise it
No check failed: 2 passed, 1 warned, 0 skipped.
`)
}
