package part

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAUsersTokenEntersTheLog(t *testing.T) {
	for user, want := range map[workload.UserID]string{"ann": "t1", "": ""} {
		ctx := identity.WithCaller(t.Context(), identity.Caller{User: user, TokenID: "t1", From: "192.0.2.1"})
		expect.Equal(t, "the way of a request", Via(ctx), state.Via{From: "192.0.2.1", Token: want})
	}
}

func TestARequestIDIsBounded(t *testing.T) {
	for length, want := range map[int]bool{maxRequestID: false, maxRequestID + 1: true} {
		expect.Equal(t, fmt.Sprint(length, " bytes are refused"), CheckRequestID(strings.Repeat("a", length)) != nil, want)
	}
}

func TestATokensHolderHasItsRolesAndItsUser(t *testing.T) {
	got := Holder(state.BearerIssued{ID: "t1", Name: "ann", User: "ann~2", Roles: []string{"admin"}, Tenant: "red"})
	expect.Equal(t, "the caller", got, identity.Caller{Name: "ann", User: "ann~2", TokenID: "t1", Tenant: "red", Roles: []identity.Role{identity.Admin}})
}
