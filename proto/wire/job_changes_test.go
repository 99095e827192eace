package wire

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAChangeHasExactlyOneRequest(t *testing.T) {
	for want, change := range map[string]*sluicev1.JobChange{
		"update":  {Update: &sluicev1.UpdateJobRequest{Id: "update"}},
		"hold":    {Hold: &sluicev1.HoldJobRequest{Id: "hold"}},
		"release": {Release: &sluicev1.ReleaseJobRequest{Id: "release"}},
		"requeue": {Requeue: &sluicev1.RequeueJobRequest{Id: "requeue"}},
		"cancel":  {Cancel: &sluicev1.CancelJobRequest{Id: "cancel"}},
	} {
		req, err := RequestOf(change)
		expect.NoError(t, err)
		expect.Equal(t, "the request's job", req.GetId(), want)
	}
}

func TestAMalformedListOfChangesIsRefusedByPosition(t *testing.T) {
	type list = []*sluicev1.JobChange
	hold := &sluicev1.HoldJobRequest{Id: "1"}
	for want, changes := range map[string]list{
		"<nil>": {{Hold: hold}, {Hold: hold, NeedsPrevious: true}, {Cancel: &sluicev1.CancelJobRequest{Id: "1"}}},
		"changes[1]: a change needs one request, and this one has 0":    {{Hold: hold}, {}},
		"changes[0]: a change needs one request, and this one has 2":    {{Hold: hold, Release: &sluicev1.ReleaseJobRequest{}}},
		"changes[0]: has a request_id":                                  {{Hold: &sluicev1.HoldJobRequest{RequestId: "r"}}},
		"changes[0]: has ids":                                           {{Cancel: &sluicev1.CancelJobRequest{Ids: []string{"1"}}}},
		"changes[0]: has needs_previous, but no change comes before it": {{Hold: hold, NeedsPrevious: true}},
	} {
		expect.Equal(t, "the refusal", fmt.Sprint(CheckJobChanges(changes)), want)
	}
}

func TestARefusalTravelsWithItsKindAndField(t *testing.T) {
	sent := &workload.Error{Kind: workload.NotFound, Text: "priority: unknown", Next: "use low", Field: "priority", Detail: "unknown"}
	expect.Equal[error](t, "the refusal", RefusalFromProto(RefusalToProto(sent)), sent)
	expect.Equal(t, "no refusal", RefusalFromProto(nil), nil)
	expect.Equal(t, "a newer server's kind", workload.KindOf(RefusalFromProto(&sluicev1.JobChangeRefusal{Kind: "new"})), workload.Internal)
	expect.Equal(t, "text that is no UTF-8", RefusalToProto(errors.New("a\xffb")).GetText(), "a\uFFFDb")
}

func TestOnlyARefusalOfTheChangeItselfLetsTheNextOneTry(t *testing.T) {
	for err, want := range map[*workload.Error]bool{
		{Kind: workload.Conflict}:                     true,
		{Kind: workload.Exhausted}:                    true,
		{Kind: workload.Exhausted, Wait: time.Second}: false,
		{Kind: workload.Unavailable}:                  false,
	} {
		expect.Equal(t, fmt.Sprintf("%+v", *err), RefusesOneChange(err), want)
	}
}

func TestAnOldOrUnfinalizedClusterLacksBatches(t *testing.T) {
	for err, want := range map[error]bool{
		status.Error(codes.Unimplemented, "unknown method"):           true,
		FromStatus(ToStatus(NoBatchesError())):                        true,
		workload.Errorf(workload.Conflict, "a reused id"):             false,
		workload.FieldErrorf(workload.Invalid, "changes", "too many"): false,
	} {
		expect.Equal(t, err.Error(), LacksBatches(err), want)
	}
}
