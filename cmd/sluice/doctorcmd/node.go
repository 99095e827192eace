package doctorcmd

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
	"github.com/sluice-project/sluice/workload/display"
)

// agentIdentityDir is where the packaged agent of this machine keeps its certificate.
const agentIdentityDir = "/var/lib/sluice/agent/identity"

// checkNodeCertificate checks the certificate of this machine's agent. Once it has expired the
// servers hear nothing from the node, although the node still looks busy.
func checkNodeCertificate(c doctor.Checkup, dir string, now time.Time) {
	cred, err := identity.LoadCredential(dir)
	if err != nil {
		return // This machine has no agent, or its certificate is not readable.
	}
	name := "this node"
	if id, err := cred.Identity(); err == nil {
		name = id.Name
	}
	switch left := cred.Leaf().NotAfter.Sub(now); {
	case left <= 0:
		c.Fail("certificate", "check that it reaches a server, which renews it: journalctl -u sluice-agent; if it was shut out: sluice token node "+name, "the certificate of %s expired %s ago", name, display.Duration(-left.Milliseconds()))
	case left < doctor.CertificateWarn:
		c.Warn("certificate", "check that the node reaches a server, which renews the certificate: journalctl -u sluice-agent", "the certificate of %s expires in %s", name, display.Duration(left.Milliseconds()))
	default:
		c.OK("certificate", "the certificate of %s is valid for %s", name, display.Duration(left.Milliseconds()))
	}
}
