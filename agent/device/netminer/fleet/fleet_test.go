package fleet

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARefusedLoginLengthensThePauseUntilARetry(t *testing.T) {
	tried := time.Unix(1000, 0)
	for denied, pause := range map[bool]time.Duration{false: retryInterval, true: workload.LoginRetry} {
		for name, due := range map[string]func(*minerEntry, time.Time) bool{"sleep": (*minerEntry).sleepDue, "restore": (*minerEntry).restoreDue} {
			k := newEntry()
			k.report.State = parse.StateMining
			k.sleep = sleepState{loginDenied: denied, lastSent: tried, restoreTried: tried, asFound: true}
			if name == "sleep" {
				k.sleep.ordered = tried
			}
			what := fmt.Sprintf("%s with a refused login (%t)", name, denied)
			expect.Equal(t, what+", at and after the pause", []bool{due(k, tried.Add(pause)), due(k, tried.Add(pause+1))}, []bool{false, true})
			f := &Fleet{config: Config{Now: time.Now}, byUUID: map[string][]*minerEntry{"uuid": {k}}, wakeup: make(chan struct{}, 1)}
			(&Driver{fleet: f}).Retry("uuid")
			expect.Equal(t, what+", due and woken after a retry", []bool{due(k, tried), len(f.wakeup) > 0}, []bool{true, true})
			k.err = io.EOF
			expect.Equal(t, what+", without an answer", due(k, tried), false)
		}
	}
}

func TestALastingRunOrAnAcceptedOrderEndsARefusalOfTheLogin(t *testing.T) {
	began := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		sleep sleepState
		after time.Duration
		want  workload.DefianceCause
	}{
		"a young run":       {sleepState{mining: began}, steeredAfter, workload.WrongLogin},
		"a lasting run":     {sleepState{mining: began}, steeredAfter + 1, ""},
		"an order to sleep": {sleepState{mining: began, ordered: began}, steeredAfter + 1, workload.WrongLogin},
		"no run":            {sleepState{}, steeredAfter + 1, workload.WrongLogin},
	} {
		k := newEntry()
		k.report.State = parse.StateMining
		k.sleep = c.sleep
		k.sleep.loginDenied = true
		expect.Equal(t, name, k.defianceCause(began.Add(c.after)), c.want)
		k.sleep.recordReport(&k.report, began.Add(c.after))
		expect.Equal(t, name+": still refused", k.sleep.loginDenied, c.want != "")
	}
	r := sleepState{loginDenied: true}
	r.acceptLogin(began)
	r.acceptLogin(began.Add(time.Minute))
	expect.Equal(t, "after two accepted orders", r, sleepState{firstSent: began})
}
