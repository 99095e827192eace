// Package doctor checks the health of a cluster, and names the next step for each problem.
package doctor

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// What doctor thinks worth a word.
const (
	clockWarn       = 500 * time.Millisecond
	clockFail       = 2 * time.Second // a leader so far ahead is not to be trusted
	CertificateWarn = 48 * time.Hour  // they live for a week
	diskWarnPercent = 15
	diskFailBytes   = 1 << 30
	lagWarn         = 1000 // entries
	policyOldWarn   = time.Minute
	newestJobs      = 500 // whose documents are read
)

// Checkup gathers findings.
type Checkup struct{ *sluicev1.Checkup }

func (c Checkup) note(verdict, check, next, format string, args ...any) {
	c.Findings = append(c.Findings, &sluicev1.Finding{Check: check, Verdict: verdict, Text: fmt.Sprintf(format, args...), Next: next})
}

func (c Checkup) OK(check, format string, args ...any) { c.note("ok", check, "", format, args...) }

func (c Checkup) Warn(check, next, format string, args ...any) {
	c.note("warn", check, next, format, args...)
}

func (c Checkup) Fail(check, next, format string, args ...any) {
	c.note("fail", check, next, format, args...)
}

// Failed notes an error with its own next step.
func (c Checkup) Failed(check string, err error) {
	c.Fail(check, workload.NextOf(err), "%s", display.FirstLine(err.Error()))
}

// Fleet checks all but the servers themselves. A node learns nothing of jobs and tokens.
func (c Checkup) Fleet(ctx context.Context, cl asked, forNode bool) {
	st, err := cl.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	if err != nil { // every other question would fail alike
		c.Failed("status", err)
		return
	}
	c.policyStore(st)
	c.quotes(st)
	c.budgets(st)
	nodes, err := cl.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	if err != nil {
		c.Failed("nodes", err)
	} else {
		c.nodes(nodes.GetNodes())
	}
	if gpus, err := cl.ListGpus(ctx, &sluicev1.ListGpusRequest{}); err != nil {
		c.Failed("devices", err)
	} else {
		c.devices(gpus.GetGpus())
		c.mining(gpus.GetGpus())
		c.profiles(gpus.GetGpus())
	}
	if docs, err := cl.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{}); err != nil {
		c.Failed("policy", err)
	} else {
		c.documents(docs)
		c.tenants(docs, nodes.GetNodes())
	}
	if !forNode {
		c.people(ctx, cl)
	}
	if m, err := cl.ListIncidents(ctx, &sluicev1.ListIncidentsRequest{}); status.Code(err) == codes.Unimplemented {
		c.Warn("incidents", "upgrade the servers: they are older than this program", "%s", display.FirstLine(err.Error()))
	} else if err != nil {
		c.Warn("incidents", workload.NextOf(err), "%s", display.FirstLine(err.Error()))
	} else {
		c.unseen(m.GetIncidents())
		c.incidents(m.GetIncidents())
	}
}

func (c Checkup) people(ctx context.Context, cl asked) {
	if m, err := cl.ListJobs(ctx, &sluicev1.ListJobsRequest{Limit: newestJobs, Newest: true}); err != nil {
		c.Failed("jobs", err)
	} else {
		c.bare(m.GetJobs())
	}
	if m, err := cl.ListTokens(ctx, &sluicev1.ListTokensRequest{}); err == nil { // admins alone may ask
		c.tokens(m.GetTokens())
	}
}
