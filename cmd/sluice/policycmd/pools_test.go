package policycmd

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAnUnlistedAccountOfAnUncheckedOwnerIsCalledUnchecked(t *testing.T) {
	for want, p := range map[string]machinePool{
		"unchecked: the owner has no allowed accounts": {party: workload.PartyUnlisted, unchecked: true},
		"not in the policy":                            {party: workload.PartyUnlisted},
		"WRONG: the host's account":                    {party: workload.PartyHost, unchecked: true},
	} {
		expect.Equal(t, "the note", p.note(), want)
	}
}
