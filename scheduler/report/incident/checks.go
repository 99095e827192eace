package incident

import (
	"cmp"
	"strings"

	"github.com/sluice-project/sluice/scheduler/report/nextstep"
)

// Fault is a lasting finding of `sluice doctor` that no other rule reports.
type Fault struct{ Check, Text, Next string }

func (l *list) findFailingChecks() {
	for _, f := range l.Faults {
		l.add(Incident{Key: key(CheckFailing, strings.Fields(f.Check)...), Kind: CheckFailing, Code: "CHECK_FAILING", What: f.Check,
			Text: "The check " + f.Check + " finds a fault: " + f.Text, Next: cmp.Or(f.Next, "read the leader's log"), Step: nextstep.Shell("sluice doctor")})
	}
}
