package login

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichScopesAreRequested(t *testing.T) {
	for want, c := range map[string]struct {
		chosen []string
		says   description
	}{
		"openid profile email":           {},
		"openid profile email groups":    {says: description{Scopes: []string{"groups"}}},
		"openid profile email User.Read": {says: description{Graph: "set"}},
		"openid a b":                     {[]string{"a openid", "b"}, description{Scopes: []string{"groups"}}},
	} {
		p := &Provider{Config: Config{Scopes: c.chosen}}
		expect.Equal(t, "scopes", p.scopes(c.says), strings.Fields(want))
	}
}

func TestARefusalNamesTheSettingAtFault(t *testing.T) {
	for code, want := range map[string]string{
		"invalid_scope": "--oidc-scopes", "invalid_client": "--oidc-client", "access_denied": "log in again",
	} {
		if got := workload.NextOf(Refusal(code, "")); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", code, got, want)
		}
	}
}

func TestOnlyAClaimThatIsNotTrueMarksAnAddressUnverified(t *testing.T) {
	for claim, want := range map[any]bool{nil: false, true: false, "True": false, 1.0: false, false: true, "false": true} {
		expect.Equal(t, fmt.Sprint(claim), unverified(claim), want)
	}
}

func TestAChosenClaimHasNoSubstitute(t *testing.T) {
	_, err := (&Provider{Config: Config{Name: "upn"}}).name(object{"tid": "t", "preferred_username": "bob"})
	expect.Equal(t, "kind", workload.KindOf(err), workload.Denied)
}

func TestGroupsThatATokenLeavesOutComeFromGraph(t *testing.T) {
	const path = "/v1.0/me/getMemberObjects"
	for name, c := range map[string]struct {
		claims object
		graph  bool
		status int
		want   []string
	}{
		"by hasgroups":      {object{"hasgroups": true}, true, 200, []string{"lab"}},
		"by _claim_names":   {object{"_claim_names": object{"groups": "src1"}}, true, 200, []string{"lab"}},
		"Graph refuses":     {object{"hasgroups": true}, true, 403, nil},
		"there is no Graph": {object{"hasgroups": true}, false, 200, nil},
	} {
		f := plainIssuer(t)
		delete(f.claims, "groups")
		maps.Copy(f.claims, c.claims)
		f.claims["_claim_sources"] = object{"src1": object{"endpoint": f.URL + "/retired"}}
		f.answers[path], f.statuses[path] = object{"value": []string{"lab"}}, c.status
		if c.graph {
			f.discovery["msgraph_host"] = f.Listener.Addr().String()
		}
		who, err := f.provider(t, Config{}).Finish(t.Context(), "", "c", Ticket{})
		expect.Equal(t, name, who.Groups, c.want)
		expect.Equal(t, name+": unavailable", workload.KindOf(err) == workload.Unavailable, c.want == nil)
		for _, r := range f.received(path) {
			expect.Equal(t, name+": token", r.Header.Get("Authorization"), "Bearer access")
			expect.Equal(t, name+": type", r.Header.Get("Content-Type"), "application/json")
		}
	}
}
