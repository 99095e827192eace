package identity

import (
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARequestKeepsItsKeyUntilACredentialIsSaved(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "identity")
	resume := func() string {
		request, err := ResumeRequest(dir)
		expect.NoError(t, err)
		key, err := KeyOf(request.CSR)
		expect.NoError(t, err)
		return key
	}
	first := resume()
	expect.Equal(t, "the second attempt's key", resume(), first)
	_, node := issuedBy(t, newCA(t, "c"), Agent)
	expect.NoError(t, node.Save(dir))
	expect.Equal(t, "the same key afterwards", resume() == first, false)
	_, err := LoadTrust(filepath.Join(dir, caFile))
	expect.NoError(t, err)
}

func TestACredentialSharesOnlyATrustThatKnowsItsIssuer(t *testing.T) {
	ca, next := newCA(t, "c"), newCA(t, "c")
	_, node := issuedBy(t, ca, Agent)
	expect.NoError(t, node.Share(ca.Trust))
	expect.Equal(t, "another authority", workload.KindOf(node.Share(next.Trust)), workload.Invalid)
	expect.NoError(t, ca.With(next.CA().Raw))
	expect.Equal(t, "digest", node.Digest(), ca.Wanted())
}
