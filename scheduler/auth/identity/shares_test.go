package identity

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

type policyShelf struct {
	shelf
	policy *config.Set
}

func (s policyShelf) Policy() config.Rules { return config.Rules{Set: s.policy} }

func TestATenantsPeopleShareItsCallsAndChanges(t *testing.T) {
	docs, err := config.Parse("tenants.yaml", []byte("{kind: Tenant, name: red, limits: {openCalls: 2, changes: 1}}\n---\n{kind: Tenant, name: blue, limits: {openCalls: 2, changes: 1}}"))
	if err != nil {
		t.Fatal(err)
	}
	g := &Guard{Tokens: policyShelf{policy: config.NewSet(docs...)}}
	person := func(name string, tenants ...workload.TenantName) Caller {
		return Caller{Name: name, TokenID: name, Roles: []Role{Submitter}, Tenants: tenants}
	}
	rita, ron, bob, both := person("rita", "red"), person("ron", "red"), person("bob", "blue"), person("bea", "blue", "red")
	olga := Caller{Name: "olga", TokenID: "olga", Roles: []Role{Operator}}
	for i, step := range []struct { // No call ends.
		who     Caller
		method  string
		refused bool
	}{
		{rita, "SubmitJob", false}, {ron, "UpdateJob", true}, {ron, "Watch", false}, {rita, "GetJob", true},
		{rita, "CancelJob", false}, {ron, "SignalJob", true},
		{both, "SubmitJob", false}, {bob, "SubmitJob", false}, {olga, "SubmitJob", false}, {olga, "SubmitJob", false},
	} {
		guard := []*Guard{g, g.Behind(nil)}[i%2] // REST and gRPC count together.
		_, err := guard.takeCall(step.who, "/sluice.v1.Operator/"+step.method, time.Unix(1000, 0))
		if refused := workload.KindOf(err) == workload.Exhausted && workload.WaitOf(err) > 0; refused != step.refused {
			t.Errorf("%s calls %s: got %v, want a refusal with a wait: %v", step.who.Name, step.method, err, step.refused)
		}
	}
	for _, method := range slices.Concat(changingMethods, stoppingMethods) {
		if !slices.Contains(tenantMethods, method) {
			t.Errorf("%s is counted, but is no method of tenants", method)
		}
	}
}

func TestACallWaitsOnlyForItsOwnShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turns Turns
		await := func(share string) (func(), error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return turns.Await(ctx, share, 1)
		}
		first, _ := await("red")
		if _, err := await("red"); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("red's second call: got %v, want it to wait", err)
		}
		for _, share := range []string{"blue", "red"} {
			release, err := await(share)
			if err != nil {
				t.Fatalf("%s: got %v, want its turn", share, err)
			}
			release()
			if share == "blue" {
				first()
			}
		}
		if len(turns.shares) > 0 {
			t.Errorf("got %d shares in memory, want none", len(turns.shares))
		}
	})
}

func TestATenantWithoutLimitsIsNeverRefused(t *testing.T) {
	for _, store := range []TokenStore{shelf{}, policyShelf{policy: config.NewSet()}} {
		_, err := (&Guard{Tokens: store}).takeCall(Caller{Name: "ann", Tenant: "red"}, "/sluice.v1.Operator/SubmitJob", time.Now())
		expect.NoError(t, err)
	}
}

func TestAPersonWithoutATenantHasTheirOwnShare(t *testing.T) {
	expect.Equal(t, "share", ann(Viewer).Share(), "ann")
}

func TestAnHourlyChangeLeavesNoCallOpen(t *testing.T) {
	var l Limits
	expect.NoError(t, l.spendHourly(ann(Submitter), "changes", 1, 1, time.Now()))
	expect.Equal(t, "open calls", l.buckets["ann changes"].open, 0)
}

func TestABatchCountsAsItsSingleCalls(t *testing.T) {
	docs, err := config.Parse("tenants.yaml", []byte("{kind: Tenant, name: red, limits: {changes: 5}}"))
	expect.NoError(t, err)
	g := &Guard{Tokens: policyShelf{policy: config.NewSet(docs...)}}
	rita := Caller{Name: "rita", TokenID: "rita", Roles: []Role{Submitter}, Tenants: []workload.TenantName{"red"}}
	hold := &sluicev1.JobChange{Hold: &sluicev1.HoldJobRequest{Id: "1"}}
	cancel := &sluicev1.JobChange{Cancel: &sluicev1.CancelJobRequest{Id: "1"}}
	now := time.Unix(1000, 0)
	for i, step := range []struct {
		change  *sluicev1.JobChange
		n       int
		refused bool
		wait    time.Duration
	}{
		{hold, 6, true, 0},
		{hold, 3, false, 0},
		{hold, 3, true, time.Hour / 5},
		{hold, 2, false, 0},
		{cancel, 5 * workload.MaxCancelled, false, 0},
		{cancel, 1, true, time.Hour / 5},
	} {
		err := g.spendBatch(rita, &sluicev1.ChangeJobsRequest{Changes: slices.Repeat([]*sluicev1.JobChange{step.change}, step.n)}, now)
		if (err != nil) != step.refused || workload.WaitOf(err) != step.wait {
			t.Errorf("step %d: got %v with a wait of %s, want refused %v with %s", i, err, workload.WaitOf(err), step.refused, step.wait)
		}
	}
	_, err = g.takeCall(rita, "/sluice.v1.Operator/HoldJob", now)
	expect.Equal(t, "the kind of a single call's error after the batches", workload.KindOf(err), workload.Exhausted)
}

func TestABatchIsSpentOnlyBehindAGuardAndCountsEachCancelledName(t *testing.T) {
	docs, err := config.Parse("tenants.yaml", []byte("{kind: Tenant, name: red, limits: {changes: 2}}"))
	expect.NoError(t, err)
	guarded := context.WithValue(t.Context(), guardKey{}, &Guard{Tokens: policyShelf{policy: config.NewSet(docs...)}})
	rita := Caller{Name: "rita", TokenID: "rita", Roles: []Role{Submitter}, Tenants: []workload.TenantName{"red"}}
	names := func(n int) *sluicev1.ChangeJobsRequest {
		return &sluicev1.ChangeJobsRequest{Changes: slices.Repeat([]*sluicev1.JobChange{{Cancel: &sluicev1.CancelJobRequest{Id: "train"}}}, n)}
	}
	synctest.Test(t, func(t *testing.T) {
		expect.NoError(t, SpendBatch(WithCaller(t.Context(), rita), names(3)))
		expect.NoError(t, SpendBatch(WithCaller(guarded, ann(Operator)), names(3)))
		expect.NoError(t, SpendBatch(WithCaller(guarded, rita), names(2)))
		for n, want := range map[int]string{1: "submit many jobs as one array", 2: "no job was changed; try again in", 3: "change fewer jobs at a time"} {
			if got := workload.NextOf(SpendBatch(WithCaller(guarded, rita), names(n))); !strings.HasPrefix(got, want) {
				t.Errorf("%d more names: got the next step %q, want %q", n, got, want)
			}
		}
	})
}

func TestOnlyABatchOfCancellationsPassesTheLimitOfOpenCalls(t *testing.T) {
	docs, err := config.Parse("tenants.yaml", []byte("{kind: Tenant, name: red, limits: {openCalls: 1, changes: 1}}"))
	expect.NoError(t, err)
	token, rec, err := NewBearer("rita", []Role{Submitter}, 1)
	expect.NoError(t, err)
	rec.Tenant = "red"
	g := &Guard{Tokens: policyShelf{shelf{tokens: map[string]BearerRecord{rec.ID: rec}}, config.NewSet(docs...)}}
	ctx := peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{}, AuthInfo: credentials.TLSInfo{}})
	ctx = metadata.NewIncomingContext(ctx, metadata.Pairs("authorization", "Bearer "+token))
	rita, err := g.Caller(ctx)
	expect.NoError(t, err)
	_, err = g.takeCall(rita, "/sluice.v1.Operator/Watch", time.Now()) // It stays open.
	expect.NoError(t, err)
	send := func(change *sluicev1.JobChange) (handled bool, spent error) {
		batch := &sluicev1.ChangeJobsRequest{Changes: []*sluicev1.JobChange{change}}
		_, _ = g.Unary(ctx, batch, &grpc.UnaryServerInfo{FullMethod: "/sluice.v1.Operator/ChangeJobs"}, func(ctx context.Context, _ any) (any, error) {
			handled = true
			spent = SpendBatch(ctx, batch)
			return nil, nil
		}) // A refusal leaves the batch unhandled.
		return handled, spent
	}
	handled, _ := send(&sluicev1.JobChange{Hold: &sluicev1.HoldJobRequest{Id: "1"}})
	expect.Equal(t, "a hold is handled", handled, false)
	for i, overLimit := range []bool{false, true} {
		handled, spent := send(&sluicev1.JobChange{Cancel: &sluicev1.CancelJobRequest{Id: "1"}})
		expect.Equal(t, fmt.Sprint("cancellation ", i, " is handled, and over the hourly limit"), []bool{handled, spent != nil}, []bool{true, overLimit})
	}
}
