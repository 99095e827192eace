package identity

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHeadsSignatureCoversOnlyThatHead(t *testing.T) {
	ca, now, head := newCA(t, "c"), time.Now(), []byte("head")
	key, err := planKey(ca, now)
	expect.NoError(t, err)
	signature := key.SignHead(head)
	expect.NoError(t, ca.VerifyHead(head, signature, now))
	for name, wrong := range map[string][]byte{
		"none": nil, "a part": signature[:9], "of another head": key.SignHead(nil), "of a plan": key.SignPlan(head),
	} {
		expect.Equal(t, name, workload.KindOf(ca.VerifyHead(head, wrong, now)), workload.Denied)
	}
}

func TestAPlanKeyNeedsItsOwnEd25519Certificate(t *testing.T) {
	ca, now := newCA(t, "c"), time.Now()
	other, err := planKey(ca, now)
	expect.NoError(t, err)
	request, err := NewPlanRequest()
	expect.NoError(t, err)
	_, err = request.Accept(ca.Trust, other.cert.Raw, now)
	expectMessage(t, err, "does not match")
	_, err = request.Accept(ca.Trust, issue(t, ca, PlanSigner, "", now).Leaf().Raw, now)
	expectMessage(t, err, "not Ed25519")
}

func TestAPlanKeyEndsWithItsAuthority(t *testing.T) {
	ca, now := newCA(t, "c"), time.Now()
	old, err := planKey(ca, now)
	expect.NoError(t, err)
	v := NewPlanVerifier(ca.Trust)
	expect.NoError(t, v.Verify(nil, old.SignPlan(nil), now))
	next, key, err := ca.Next(now)
	expect.NoError(t, err)
	expect.NoError(t, ca.Follow(next, key))
	expect.Equal(t, "the old key", workload.KindOf(v.Verify(nil, old.SignPlan(nil), now)), workload.Denied)
	renewed, err := planKey(ca, now)
	expect.NoError(t, err)
	expect.NoError(t, v.Verify(nil, renewed.SignPlan(nil), now))
}
