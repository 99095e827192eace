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

func TestAnExtensionIsShortAndAsRevocableAsTheOldCertificate(t *testing.T) {
	ca := newCA(t, "c")
	now := time.Now().Truncate(time.Second)
	for name, issued := range map[string]time.Time{"a month old": now.AddDate(0, -1, 0), "dated ahead": now.AddDate(1, 0, 0)} {
		req, err := NewRequest()
		expect.NoError(t, err)
		der, err := ca.Extend(req.CSR, "s2", nil, issued, now)
		expect.NoError(t, err)
		cred, err := req.Accept(ca.Trust, der)
		expect.NoError(t, err)
		expect.Equal(t, name+": issued later than the old one", IssuedAt(cred.Leaf()).After(issued), false)
		expect.Equal(t, name+": valid and due now", [2]bool{cred.Valid(now), Due(cred.Leaf(), now)}, [2]bool{true, true})
		expect.Equal(t, name+": valid after two hours", cred.Valid(now.Add(2*time.Hour)), false)
	}
}
