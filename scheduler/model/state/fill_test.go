package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOlderServersGetOnlyThePartsOfUnseenWorkThatTheyRead(t *testing.T) {
	report := func(span workload.WorkSpan) []workload.DeviceWork {
		return []workload.DeviceWork{{Device: "a/0", Spans: []workload.WorkSpan{span}}}
	}
	whole := workload.WorkSpan{To: 1, Allocated: true, User: "me.1"}
	for version, want := range map[int]workload.WorkSpan{Version14: {To: 1}, Version16: {To: 1, Allocated: true}, Version17: whole} {
		given := report(whole)
		expect.Equal(t, fmt.Sprint("version ", version), upgraded(t, version).s.LoggableWork(given), report(want))
		expect.Equal(t, "the caller's report", given, report(whole))
	}
}
