package incident

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestEveryKindHasAHeadline(t *testing.T) {
	kinds := map[string]Kind{}
	for _, kind := range Kinds {
		words := headlines[kind]
		if words == "" || words == kind.InWords() {
			t.Errorf("%s: got the headline %q, want plain words in headlines.go", kind, words)
		} else if other, taken := kinds[words]; taken {
			t.Errorf("%s: got the headline of %s, want its own", kind, other)
		}
		kinds[words] = kind
	}
}

func TestAHeadlineBeginsWithItsSubject(t *testing.T) {
	expect.Equal(t, "a device", Incident{Kind: Hot, What: "rig/1"}.Headline(), "rig/1: too hot")
	expect.Equal(t, "no subject", Incident{Kind: NoLeader}.Headline(), "the cluster has no leader")
	expect.Equal(t, "an unknown kind", Incident{Kind: "later-kind", What: "rig"}.Headline(), "rig: later kind")
}

func TestAdviceNamesItsCommandOnce(t *testing.T) {
	for next, want := range map[string]string{"": "sluice x", "if it is off": "if it is off: sluice x", "run sluice x twice": "run sluice x twice"} {
		expect.Equal(t, next, Advice(next, "sluice x"), want)
	}
}
