package config

import "testing"

const (
	redTenant  = "kind: Tenant\nname: red\n"
	twoTenants = "kind: Tenant\nname: blue\n---\n" + redTenant
)

func policyOf(t *testing.T, text string, isNew bool) Rules {
	t.Helper()
	docs, err := Parse("tenants.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return Rules{Set: NewSet(docs...), LimitsByDefault: isNew}
}

func TestWhichLimitsAreInForce(t *testing.T) {
	const enforced, off = "kind: Cluster\nname: default\ntenantLimits: enforced\n---\n", "kind: Cluster\nname: default\ntenantLimits: off\n---\n"
	const written = "limits: {waitingJobs: 7}\n"
	for _, c := range []struct {
		name, policy string
		isNew        bool
		waiting      int
	}{
		{"a new cluster", twoTenants, true, 25_000},
		{"a new cluster with one team", "kind: Tenant\nname: default\n---\n" + redTenant, true, 0},
		{"a new cluster, switched off", off + twoTenants, true, 0},
		{"an upgraded cluster", twoTenants, false, 0},
		{"an upgraded cluster, switched on", enforced + twoTenants, false, 25_000},
		{"written keys, switched off", off + redTenant + written, true, 7},
		{"written keys, switched on", twoTenants + written, true, 7},
	} {
		if got := policyOf(t, c.policy, c.isNew).LimitsOf("red").WaitingJobs; got != c.waiting {
			t.Errorf("%s: got a limit of %d waiting jobs, want %d", c.name, got, c.waiting)
		}
	}
}
