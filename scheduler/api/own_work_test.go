package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOwnWorkShowsInTheStatusAndInAServicesWarning(t *testing.T) {
	f, op := working(t)
	ann := as(t, "ann", identity.Admin)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.must2(op.SubmitJob(ann, &sluicev1.SubmitJobRequest{Document: "{kind: Job, name: own, gang: {gpus: 8}, run: {command: [train]}}"}))
	f.work()
	status, err := op.GetStatus(ann, &sluicev1.GetStatusRequest{})
	expect.NoError(t, err)
	expect.Equal(t, "GPUs of own work", status.GetDevices().GetOwnWork(), 8)
	const service = "{kind: Service, name: chat, job: {gang: {gpus: 1}, run: {command: [chat]}}, replicas: {min: 1}, serve: {load: [n]}}"
	m, err := op.ApplyService(ann, &sluicev1.ApplyServiceRequest{Document: service})
	expect.NoError(t, err)
	expect.Equal(t, "the warnings", strings.Join(m.GetWarnings(), "; "), "its start stops job 1")
}
