package identity

import (
	"bytes"
	"crypto/x509"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func authorityOf(t *testing.T, cluster string) *CA {
	ca, err := CreateCA(t.TempDir(), cluster, time.Now())
	expect.NoError(t, err)
	return ca
}

func issuedBy(t *testing.T, ca *CA, role Role) (*Request, *Credential) {
	request, err := NewRequest()
	expect.NoError(t, err)
	der, err := ca.Issue(request.CSR, role, "n1", nil, time.Now())
	expect.NoError(t, err)
	c, err := request.Accept(newTrust(ca.Cluster, ca.CA()), der)
	expect.NoError(t, err)
	return request, c
}

func TestANodeFollowsOnlyItsOwnClustersNextAuthority(t *testing.T) {
	old, next, foreign := authorityOf(t, "c"), authorityOf(t, "c"), authorityOf(t, "other")
	_, node := issuedBy(t, old, Agent)
	before := node.trust.digest(nil)
	request, theirs := issuedBy(t, foreign, Agent)
	expect.Equal(t, "another cluster", workload.KindOf(node.Follow(request, theirs.Leaf().Raw, foreign.CA().Raw)), workload.Denied)
	request, renewed := issuedBy(t, next, Agent)
	expect.Equal(t, "another cluster beside ours", workload.KindOf(node.Follow(request, renewed.Leaf().Raw, next.CA().Raw, foreign.CA().Raw)), workload.Denied)
	expect.NoError(t, node.Follow(request, renewed.Leaf().Raw, next.CA().Raw, old.CA().Raw))
	dir := t.TempDir()
	expect.NoError(t, node.Save(dir))
	node, err := LoadCredential(dir)
	expect.NoError(t, err)
	expect.Equal(t, "trust after a restart", node.trust.digest(nil), old.Also(next.CA().Raw).digest(nil))
	expect.Equal(t, "the same as before", bytes.Equal(node.trust.digest(nil), before), false)
}

func TestAServerTakesTheNextKeyAndANewPlanKey(t *testing.T) {
	ca, next := authorityOf(t, "c"), authorityOf(t, "c")
	planKey := func() *x509.Certificate {
		k, err := ca.PlanKey(time.Now(), func(csr []byte) ([]byte, error) { return ca.Issue(csr, PlanSigner, "", nil, time.Now()) })
		expect.NoError(t, err)
		return k.cert
	}
	cert := planKey()
	expect.Equal(t, "a plan key's use", cert.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning})
	expect.Equal(t, "its life", cert.NotAfter.Sub(cert.NotBefore), planLife+skew)
	oldKey, _ := ca.KeyPEM()
	nextKey, _ := next.KeyPEM()
	expect.Equal(t, "the wrong key", workload.KindOf(ca.Follow(next.CA(), oldKey)), workload.Invalid)
	expect.NoError(t, ca.Follow(next.CA(), nextKey, ca.CA()))
	first := ca.now.Load().first
	ca, err := LoadCA(ca.dir)
	expect.NoError(t, err)
	expect.NoError(t, planKey().CheckSignatureFrom(next.CA()))
	expect.Equal(t, "the key that seals secrets", ca.now.Load().first.Public(), first.Public())
}

func TestARenewalNeedsTheOldKeyAndOurAuthority(t *testing.T) {
	ca := authorityOf(t, "c")
	_, node := issuedBy(t, ca, Agent)
	expect.Equal(t, "a node's use", node.Leaf().ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth})
	cert, proof, err := node.SignRequest([]byte("request"))
	expect.NoError(t, err)
	_, _, err = ca.VerifyExpired(cert, proof, []byte("request"))
	expect.NoError(t, err)
	_, _, err = ca.VerifyExpired(cert, proof, []byte("another"))
	expect.Equal(t, "another request", workload.KindOf(err), workload.Denied)
	_, _, err = authorityOf(t, "c").VerifyExpired(cert, proof, []byte("request"))
	expect.Equal(t, "another authority", workload.KindOf(err), workload.Denied)
}

func TestSecretsAndSerialsNeverRepeat(t *testing.T) {
	ca := authorityOf(t, "c")
	a, _, err := NewJoinToken(ca.Trust, Agent, "n1", "", 0, 1)
	expect.NoError(t, err)
	b, _, _ := NewJoinToken(ca.Trust, Agent, "n1", "", 0, 1)
	expect.Equal(t, "equal secrets", a.secret == b.secret, false)
	expect.Equal(t, "equal serials", serial().Cmp(serial()) == 0, false)
}
