package doctorcmd

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
)

// The certificate of this machine's agent is looked at where there is one.
func TestDoctorReadsTheNodesCertificate(t *testing.T) {
	now := time.Now()
	ca, err := identity.CreateCA(filepath.Join(t.TempDir(), "ca"), "c", now)
	if err != nil {
		t.Fatal(err)
	}
	req, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	der, err := ca.Issue(req.CSR, identity.Agent, "n07", nil, now)
	if err != nil {
		t.Fatal(err)
	}
	cred, err := req.Accept(ca.Trust, der)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := cred.Save(dir); err != nil {
		t.Fatal(err)
	}
	for at, want := range map[time.Duration]string{0: "ok", 6 * 24 * time.Hour: "warn", 9 * 24 * time.Hour: "fail"} {
		c := doctor.Checkup{Checkup: &sluicev1.Checkup{}}
		checkNodeCertificate(c, dir, now.Add(at))
		if len(c.Findings) != 1 || c.Findings[0].Verdict != want || (want != "ok" && c.Findings[0].Next == "") {
			t.Errorf("after %s: %v, want %s", at, c.Findings, want)
		}
	}
	c := doctor.Checkup{Checkup: &sluicev1.Checkup{}}
	checkNodeCertificate(c, t.TempDir(), now)
	if len(c.Findings) > 0 {
		t.Errorf("without an agent: %v", c.Findings)
	}
}
