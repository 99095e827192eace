package doctor

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAMissingReceiverIsAdviceAndNoIncident(t *testing.T) {
	both := []string{"critical", "warning"}
	for want, st := range map[string]*sluicev1.Status{
		"warn: Sluice itself notifies nobody of critical or warning incidents": {Unnotified: both},
		"ok: Sluice's own notifications are turned off":                        {Unnotified: both, NotificationsOff: true},
		"": {},
	} {
		c, got := Checkup{&sluicev1.Checkup{}}, ""
		c.checkReceivers(st)
		for _, f := range c.Findings {
			got += f.GetVerdict() + ": " + f.GetText()
		}
		expect.Equal(t, "the finding", got, want)
		expect.Equal(t, "faults", len(Faults(c.Checkup, nil)), 0)
	}
}
