package incident

import (
	"cmp"
	"strings"

	"github.com/sluice-project/sluice/scheduler/report/nextstep"
)

// Fault is a lasting finding of `sluice doctor` that no other rule reports.
type Fault struct{ Check, Text, Next string }

// PolicyFileCheck is the name under which a server reports the fault of its policy file.
func PolicyFileCheck(server string) string { return string(PolicyFile) + " " + server }

func (l *list) findFailingChecks() {
	for _, f := range l.Faults {
		if server, ofFile := strings.CutPrefix(f.Check, PolicyFileCheck("")); ofFile {
			l.add(Incident{Key: key(PolicyFile, server), Kind: PolicyFile, Code: "POLICY_FILE", What: "policy file of " + server, Cost: Unpriced,
				Text: f.Text, Next: f.Next})
			continue
		}
		l.add(Incident{Key: key(CheckFailing, strings.Fields(f.Check)...), Kind: CheckFailing, Code: "CHECK_FAILING", What: f.Check,
			Text: "The check " + f.Check + " finds a fault: " + f.Text, Next: cmp.Or(f.Next, "read the leader's log"), Step: nextstep.Shell("sluice doctor")})
	}
}
