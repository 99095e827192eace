package fleet

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
)

func TestPoolsCountAsErasedOnlyAfterAnUnbrokenSpan(t *testing.T) {
	const span = 3 * time.Second
	blank, asleep := &parse.Report{}, &parse.Report{State: parse.StateAsleep}
	var k minerEntry
	var got []bool
	for second, report := range []*parse.Report{blank, blank, asleep, blank, blank, blank, blank} {
		got = append(got, k.staysBlank(report, time.Unix(int64(second), 0), span))
	}
	expect.Equal(t, "erased in each second", got, []bool{false, false, false, false, false, false, true})
}
