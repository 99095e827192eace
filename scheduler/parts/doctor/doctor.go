// Package doctor checks the health of a cluster, and names the next step for each problem.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// These are the thresholds at which the checks warn or fail, and the limits on what they read.
const (
	clockSkewWarn = 500 * time.Millisecond
	clockSkewFail = 2 * time.Second // A leader whose clock is this far ahead cannot be trusted.
	// CertificateWarn is the remaining lifetime below which a certificate gets a warning.
	CertificateWarn     = 48 * time.Hour // Certificates are valid for a week.
	diskFreeWarnPercent = 15
	diskFreeFailBytes   = 1 << 30
	logLagWarnEntries   = 1000 // A server that is more Raft log entries behind than this gets a warning.
	policyAgeWarn       = time.Minute
	maxJobsChecked      = 500 // This many of the newest jobs are searched for plaintext secrets.
)

// Checkup runs health checks on a cluster and collects their results, each of which is ok, warn or fail.
type Checkup struct{ *sluicev1.Checkup }

func (c Checkup) addFinding(verdict, check, next, format string, args ...any) {
	c.Findings = append(c.Findings, &sluicev1.Finding{Check: check, Verdict: verdict, Text: fmt.Sprintf(format, args...), Next: next})
}

// OK records a check that passed.
func (c Checkup) OK(check, format string, args ...any) {
	c.addFinding("ok", check, "", format, args...)
}

// Warn records a warning and the next step to take.
func (c Checkup) Warn(check, next, format string, args ...any) {
	c.addFinding("warn", check, next, format, args...)
}

// Fail records a failure and the next step to take.
func (c Checkup) Fail(check, next, format string, args ...any) {
	c.addFinding("fail", check, next, format, args...)
}

// FailWith records an error as a failure, with the next step that the error carries.
func (c Checkup) FailWith(check string, err error) {
	c.Fail(check, workload.NextOf(err), "%s", display.FirstLine(err.Error()))
}

// CheckFleet checks the policy, price feeds, budgets, nodes, devices, jobs, tokens and incidents. If the caller is
// a node (forNode), it skips jobs and tokens, which a node may not see.
func (c Checkup) CheckFleet(ctx context.Context, cl Source, forNode bool) {
	st, err := cl.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	if err != nil { // Every other request would fail in the same way.
		c.FailWith("status", err)
		return
	}
	if tenants := st.GetTenants(); len(tenants) > 0 { // What such a login cannot see would seem to be missing.
		c.OK("login", "it sees only the tenant %s, so the cluster is not checked; an admin can do that", strings.Join(tenants, ", "))
		c.checkBudgets(st)
		c.checkJobsAndTokens(ctx, cl)
		return
	}
	c.checkPolicyStore(st)
	c.checkReceivers(st)
	c.checkFeeds(st)
	c.checkBudgets(st)
	c.checkTargets(st)
	open := listIncidents(ctx, cl)
	nodes, err := cl.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	if err != nil {
		c.FailWith("nodes", err)
	} else {
		c.checkNodes(nodes.GetNodes(), open)
		c.checkAgents(nodes.GetNodes(), st.GetVersion())
	}
	gpus, err := cl.ListGpus(ctx, &sluicev1.ListGpusRequest{})
	if err != nil {
		c.FailWith("devices", err)
	} else {
		c.checkDevices(len(gpus.GetGpus()), open)
		c.checkAccounts(gpus)
		c.checkProfiles(gpus.GetGpus())
	}
	if docs, err := cl.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{PreviewLimits: !forNode}); err != nil {
		c.FailWith("policy", err)
	} else {
		parsed := c.checkPolicyDocuments(docs)
		if gpus != nil && len(parsed) == len(docs.GetPolicies()) { // A document of a newer version would seem to be missing.
			c.checkEffects(parsed, gpus.GetGpus(), workload.Instant(st.GetMarketMs()))
		}
		isASIC := func(g *sluicev1.Gpu) bool { return g.GetKind() == string(workload.ASIC) }
		c.checkTotals(parsed, st, slices.ContainsFunc(gpus.GetGpus(), isASIC))
		c.checkContainers(st, nodes.GetNodes(), parsed)
		c.checkTenants(docs, nodes.GetNodes())
		c.checkLimits(docs)
	}
	if !forNode {
		c.checkJobsAndTokens(ctx, cl)
		if m, err := cl.ListLegacy(ctx, &sluicev1.ListLegacyRequest{}); err == nil { // Released servers lack the call.
			c.checkLegacy(m.GetKept())
		}
		if m, err := cl.ListCoins(ctx, &sluicev1.ListCoinsRequest{}); err == nil { // So do they, and only the leader can answer.
			c.checkCoins(m.GetAdvice())
		}
	}
	if err := open.err; status.Code(err) == codes.Unimplemented {
		c.Warn("incidents", "upgrade the servers: they are older than this program", "%s", display.FirstLine(err.Error()))
	} else if err != nil {
		c.Warn("incidents", workload.NextOf(err), "%s", display.FirstLine(err.Error()))
	} else {
		c.warnByCause("policy file", open.ofKinds(incident.PolicyFile))
		c.checkClocksAndNotifications(open.list)
		c.checkIncidents(open.list)
	}
}

func (c Checkup) checkJobsAndTokens(ctx context.Context, cl Source) {
	if m, err := cl.ListJobs(ctx, &sluicev1.ListJobsRequest{Limit: maxJobsChecked, Newest: true}); err != nil {
		c.FailWith("jobs", err)
	} else {
		c.checkPlaintextSecrets(m.GetJobs())
	}
	if m, err := cl.ListSecrets(ctx, &sluicev1.ListSecretsRequest{}); err == nil { // Viewers may not list secrets.
		c.checkUnreadableSecrets(m.GetSecrets())
	}
	tokens, err := cl.ListTokens(ctx, &sluicev1.ListTokensRequest{})
	if err != nil { // Only admins may list tokens and users.
		return
	}
	c.checkTokens(tokens.GetTokens())
	if m, err := cl.ListUsers(ctx, &sluicev1.ListUsersRequest{}); err == nil { // Released servers lack the call.
		c.checkUsers(m.GetUsers(), tokens.GetTokens())
	}
}
