package identity

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhenACertificateIsValidAndWhenItIsDue(t *testing.T) {
	_, node := issuedBy(t, newCA(t, "c"), Agent)
	for age, want := range map[time.Duration][2]bool{
		-skew - 1: {false, true}, -skew: {true, false}, Life: {true, true}, Life + 1: {false, true},
	} {
		at := IssuedAt(node.Leaf()).Add(age)
		expect.Equal(t, fmt.Sprint("valid and due at ", age), [2]bool{node.Valid(at), Due(node.Leaf(), at)}, want)
	}
}

func TestOnlyAMachineOfThisClusterRenewsWithItsOldKey(t *testing.T) {
	ca := newCA(t, "c")
	for cluster, holder := range map[string]*Credential{
		"c": issue(t, ca, PlanSigner, "", time.Now()), "other": issue(t, ca, Agent, "n1", time.Now()),
	} {
		cert, proof, err := holder.SignRequest(nil)
		expect.NoError(t, err)
		_, _, err = newTrust(cluster, ca.CA()).VerifyExpired(cert, proof, nil)
		expectMessage(t, err, "is not a machine of cluster "+cluster)
	}
}
