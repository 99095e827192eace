package policyfile

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheWarningsOfAProposedFileBecomeAnIncidentAtItsApproval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write(tenants("lab:2"))
		r.store("ann", tenants("lab:5"))
		r.proposes = true
		file, warnings := tenants("lab:3"), []string{"it replaces a user's change: Tenant/lab  fairShare 5 -> 3 (changed by ann)"}
		status := r.write(file)
		expect.Equal(t, "state and warnings", []any{status.State, status.Warnings}, []any{wire.PolicyFileProposed, warnings})
		expect.Equal(t, "incidents while it waits", r.incidents(), []string{incident.PolicyFileCheck("s1")})
		time.Sleep(alertFor)
		r.state.Proposals = nil
		expect.Equal(t, "state once the proposal has gone", r.write(file).State, wire.PolicyFileRefused)
		r.store(actorPrefix+r.path, file)
		status = r.write(file)
		expect.Equal(t, "state and warnings in force", []any{status.State, status.Warnings}, []any{wire.PolicyFileApplied, warnings})
		expect.Equal(t, "incidents in force", r.incidents(), []string{incident.PolicyFileWarningsCheck})
	})
}

func TestAnOutageOfEtcdIsReportedOnceItHasLasted(t *testing.T) {
	r := newRig(t)
	r.outage = workload.Errorf(workload.Unavailable, "etcd is down")
	r.write(tenants("lab:2")) // It makes two passes.
	for range retryPasses - 3 {
		r.service.Pass(t.Context())
	}
	expect.Equal(t, "state just before", r.service.Status().State, wire.PolicyFilePending)
	r.service.Pass(t.Context())
	expect.Equal(t, "text", r.service.Status().Text, "The policy file "+r.path+" cannot be applied now: etcd is down")
}
