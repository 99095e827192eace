package api

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

func TestATenantsListsWaitOnlyForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &operator{}
		var working, left atomic.Int64
		finish := make(chan struct{})
		defer close(finish)
		call := func(ctx context.Context, tenant workload.TenantName, method string) {
			ctx = identity.WithCaller(ctx, identity.Caller{Name: "somebody", Roles: []identity.Role{identity.Submitter}, Tenants: []workload.TenantName{tenant}})
			_, err := takeTurns(ctx, nil, &grpc.UnaryServerInfo{Server: o, FullMethod: method}, func(context.Context, any) (any, error) {
				working.Add(1)
				<-finish
				return &sluicev1.Job{}, nil
			})
			if status.Code(err) == codes.Canceled {
				left.Add(1)
			}
		}
		want := func(what string, count *atomic.Int64, want int) {
			t.Helper()
			synctest.Wait()
			if got := count.Load(); got != int64(want) {
				t.Errorf("%s: got %d calls, want %d", what, got, want)
			}
		}
		const lists = 1000
		ctx, leave := context.WithCancel(t.Context())
		for range lists {
			go call(ctx, "red", sluicev1.Operator_ListJobs_FullMethodName)
		}
		want("red's lists work", &working, listCalls.atOnce())
		go call(t.Context(), "red", sluicev1.Operator_CancelJob_FullMethodName)
		go call(t.Context(), "blue", sluicev1.Operator_ListJobs_FullMethodName)
		want("red's cancellation and blue's list work too", &working, listCalls.atOnce()+2)
		leave()
		want("the waiting lists end with their caller", &left, lists-listCalls.atOnce())
	})
}
