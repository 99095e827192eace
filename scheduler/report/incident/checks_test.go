package incident

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWarningsOfThePolicyFileAreOneIncident(t *testing.T) {
	f := world(t)
	f.Faults = []Fault{{Check: PolicyFileWarningsCheck, Text: "a key is deprecated", Next: "rename it"}}
	expect.Equal(t, "incidents", List(f), []Incident{{Key: "policy-file/applied/warnings", Kind: PolicyFile, Code: "POLICY_FILE_WARNINGS",
		What: "policy file", Cost: Unpriced, Summary: "the file is applied, with warnings", Text: "a key is deprecated", Next: "rename it"}})
}
