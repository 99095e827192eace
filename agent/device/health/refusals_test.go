package health

import (
	"errors"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachRefusalStaysUntilItsOwnSettingIsTaken(t *testing.T) {
	var r Refusals
	expectReply := func(when string, now workload.Instant, want string) {
		t.Helper()
		got, _ := r.Conditions(now).Find(workload.FaultPowerNotSet)
		expect.Equal(t, when, got.Message, want)
	}
	r.FansSet(errors.New("fans"))
	r.ClocksSet(errors.New("clocks"))
	r.CapSet(200, 300, errors.New("cap"), start)
	forgotten := start.Add(capRetry + retryGrace)
	expectReply("all are refused", forgotten-1, "cap")
	expectReply("long after the cap was due again", forgotten, "clocks")
	r.CapSet(250, 250, nil, start)
	expectReply("another cap is taken", start, "clocks")
	r.ClocksSet(nil)
	expectReply("the clocks are taken", start, "fans")
	r.FansSet(nil)
	expect.Equal(t, "conditions once all are taken", r.Conditions(start), nil)
}
