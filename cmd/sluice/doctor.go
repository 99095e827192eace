package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/workload"

	"google.golang.org/grpc/status"

	"google.golang.org/grpc/codes"

	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/state"
)

// What doctor thinks worth a word.
const (
	clockWarn       = 500 * time.Millisecond
	clockFail       = 2 * time.Second // a leader so far ahead is not to be trusted
	certificateWarn = 48 * time.Hour  // they live for a week
	diskWarnPercent = 15
	diskFailBytes   = 1 << 30
	lagWarn         = 1000 // entries
	policyOldWarn   = time.Minute
	newestJobs      = 500 // whose documents are read
)

func doctorVerb(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check this machine and the cluster, one line a check, with the next step",
		Long: "Check this machine and the cluster, one line a check, with the next step.\n" +
			"Root on a server or a node needs no token: the machine shows its certificate. Anywhere\n" +
			"else, the servers' own checks need an admin's token.\n\n" +
			"Exits 0 when nothing fails (warnings do not count), else 1.",
		Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.doctor(cmd.Context()) },
	}
	return a.operator(cmd)
}

// checkup gathers findings.
type checkup struct{ *sluicev1.Checkup }

func (c checkup) note(verdict, check, next, format string, args ...any) {
	c.Findings = append(c.Findings, &sluicev1.Finding{Check: check, Verdict: verdict, Text: fmt.Sprintf(format, args...), Next: next})
}

func (c checkup) ok(check, format string, args ...any) { c.note("ok", check, "", format, args...) }

func (c checkup) warn(check, next, format string, args ...any) {
	c.note("warn", check, next, format, args...)
}

func (c checkup) fail(check, next, format string, args ...any) {
	c.note("fail", check, next, format, args...)
}

// failed notes an error with its own next step.
func (c checkup) failed(check string, err error) {
	c.fail(check, workload.NextOf(err), "%s", firstLine(err.Error()))
}

func (a *app) doctor(ctx context.Context) error {
	c := checkup{&sluicev1.Checkup{}}
	c.isolation()
	c.settings(setup.ServerSettings, setup.ServerAccount)
	c.node(agentIdentity, time.Now())
	if err := a.examine(ctx, c); err != nil {
		return err
	}
	bad := slices.ContainsFunc(c.Findings, func(f *sluicev1.Finding) bool { return f.Verdict == "fail" })
	err := showOne(a, c.Checkup, func(m *sluicev1.Checkup) string { return "" }, a.showCheckup)
	if err == nil && bad {
		return &cli.Exit{Code: cli.ExitFailed}
	}
	return err
}

func (a *app) showCheckup(m *sluicev1.Checkup) {
	p := a.painter(a.outTTY)
	width := 0
	for _, f := range m.GetFindings() {
		width = max(width, len(f.GetCheck()))
	}
	hues := map[string]colour{"ok": green, "warn": yellow, "fail": red}
	for _, f := range m.GetFindings() {
		next := ""
		if f.GetNext() != "" {
			next = "; next: " + f.GetNext()
		}
		fmt.Fprintf(a.out, "%s  %-*s  %s\n", p.paint(hues[f.GetVerdict()], fmt.Sprintf("%-4s", f.GetVerdict())), width, clean(f.GetCheck()), clean(f.GetText()+next))
	}
}

// examine asks the cluster. A part that cannot be asked is a finding, not the end.
func (a *app) examine(ctx context.Context, c checkup) error {
	if cred, servers := a.ownMachine(setup.Machine{}); cred != nil {
		c.asMachine(ctx, cred, servers, a.remote.Timeout)
		return nil
	}
	cl, err := a.connect() // also says what is wrong with flags and files
	if err != nil {
		return err
	}
	given := cl.Addresses()
	m, err := a.settledMembers(ctx)
	// The leader knows most: of the policy store, of feeds, of who was heard.
	if l := leading(m); l != nil && l.GetGrpcAddress() != "" {
		if cl, err = a.dial(l.GetGrpcAddress()); err != nil {
			return err
		}
		defer cl.Close()
		if its, err := cl.GetMembers(ctx, &sluicev1.GetMembersRequest{}); err == nil && leading(its) != nil {
			m = its
		}
	}
	if err != nil {
		c.failed("servers", err)
	} else {
		c.group(m)
	}
	a.reach(ctx, c, given, m)
	c.fleet(ctx, remoteOperator{cl: cl}, false)
	return nil
}

// fleet checks all but the servers themselves. A node learns nothing of jobs and tokens.
func (c checkup) fleet(ctx context.Context, cl asked, forNode bool) {
	st, err := cl.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	if err != nil { // every other question would fail alike
		c.failed("status", err)
		return
	}
	c.policyStore(st)
	c.quotes(st)
	c.budgets(st)
	nodes, err := cl.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	if err != nil {
		c.failed("nodes", err)
	} else {
		c.nodes(nodes.GetNodes())
	}
	if gpus, err := cl.ListGpus(ctx, &sluicev1.ListGpusRequest{}); err != nil {
		c.failed("devices", err)
	} else {
		c.devices(gpus.GetGpus())
		c.mining(gpus.GetGpus())
		c.profiles(gpus.GetGpus())
	}
	if docs, err := cl.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{}); err != nil {
		c.failed("policy", err)
	} else {
		c.documents(docs)
		c.tenants(docs, nodes.GetNodes())
	}
	if !forNode {
		c.people(ctx, cl)
	}
	if m, err := cl.ListIncidents(ctx, &sluicev1.ListIncidentsRequest{}); status.Code(err) == codes.Unimplemented {
		c.warn("incidents", "upgrade the servers: they are older than this program", "%s", firstLine(err.Error()))
	} else if err != nil {
		c.warn("incidents", workload.NextOf(err), "%s", firstLine(err.Error()))
	} else {
		c.unseen(m.GetIncidents())
		c.incidents(m.GetIncidents())
	}
}

func (c checkup) people(ctx context.Context, cl asked) {
	if m, err := cl.ListJobs(ctx, &sluicev1.ListJobsRequest{Limit: newestJobs, Newest: true}); err != nil {
		c.failed("jobs", err)
	} else {
		c.bare(m.GetJobs())
	}
	if m, err := cl.ListTokens(ctx, &sluicev1.ListTokensRequest{}); err == nil { // admins alone may ask
		c.tokens(m.GetTokens())
	}
}

// unseen spells out the incidents that no other check finds.
func (c checkup) unseen(list []*sluicev1.Incident) {
	var clocks []string
	for _, i := range list {
		switch incident.Kind(i.GetKind()) {
		case incident.NodeClock:
			clocks = append(clocks, i.GetText())
		case incident.NotifyFailing:
			c.warn("notifications", i.GetNext(), "%s", i.GetText())
		}
	}
	if len(clocks) > 0 {
		c.warn("clocks", "repair NTP there", "%s", some(clocks))
	}
}

// leading is the server that leads, or nil. The others name one that died until
// they have elected the next.
func leading(m *sluicev1.GetMembersResponse) *sluicev1.Member {
	for _, s := range m.GetMembers() {
		if s.GetId() == m.GetLeader() && answers(s) {
			return s
		}
	}
	return nil
}

// electionWait outlasts an election: that none leads for a moment is no illness.
const electionWait = 4 * time.Second

func (a *app) settledMembers(ctx context.Context) (*sluicev1.GetMembersResponse, error) {
	for giveUp := time.Now().Add(electionWait); ; {
		m, err := a.members(ctx)
		if err != nil || leading(m) != nil || time.Now().After(giveUp) {
			return m, err
		}
		select {
		case <-ctx.Done():
			return m, ctx.Err()
		case <-time.After(electionWait / 20):
		}
	}
}

// isolation tells what an agent of this account could set workloads apart by.
func (c checkup) isolation() {
	self, err := os.Executable()
	if err != nil {
		c.failed("isolation", err)
		return
	}
	a := shim.Survey([]string{self, "shim"})
	c.containment(a.Contain)
	if s := agent.IsolationStatus(a, true); s.State == workload.DriverOK {
		c.ok("isolation", "%s", s.Text)
	} else {
		c.warn("isolation", s.Next, "%s", s.Text)
	}
}

func (c checkup) containment(kind string) {
	switch kind {
	case shim.ContainCgroup2:
		c.ok("this machine", "workloads run in a cgroup, so the agent can end all their processes")
	case shim.ContainFreezer:
		c.warn("this machine", "boot with the unified cgroup hierarchy", "only the older cgroup freezer can be used for workloads")
	default:
		c.warn("this machine", "run the agent where it may make cgroups, as the packaged units do: docs/install.md", "this user cannot create cgroups, so only its process group contains a workload")
	}
}

// reach tries each server from here, those given and those the group names.
func (a *app) reach(ctx context.Context, c checkup, addrs []string, m *sluicev1.GetMembersResponse) {
	for _, s := range m.GetMembers() {
		if s.GetGrpcAddress() != "" && !slices.Contains(addrs, s.GetGrpcAddress()) {
			addrs = append(addrs, s.GetGrpcAddress())
		}
	}
	for _, addr := range addrs {
		cl, err := a.dial(addr)
		if err != nil {
			c.failed("server "+addr, err)
			continue
		}
		began := time.Now()
		_, err = cl.GetStatus(ctx, &sluicev1.GetStatusRequest{})
		cl.Close()
		switch {
		case err == nil:
			c.ok("server "+addr, "answers in %s", span(time.Since(began).Milliseconds()))
		case errors.Is(err, context.Canceled):
			return
		default:
			c.failed("server "+addr, err)
		}
	}
}

// group judges what the servers tell of themselves.
func (c checkup) group(m *sluicev1.GetMembersResponse) {
	up, voters := quorum(m)
	switch {
	case leading(m) == nil:
		c.fail("leader", fmt.Sprintf("start servers until %d of the %d voters reach one another; if that many are not left: docs/rescue.md", voters/2+1, voters), "none; %d of %d voters can be reached", up, voters)
	case up < voters:
		c.warn("leader", "start the others, or sluice cluster remove those that are gone for good", "%s in term %d; %d of %d voters can be reached, %d must be", m.GetLeader(), m.GetTerm(), up, voters, voters/2+1)
	default:
		c.ok("leader", "%s in term %d; all %d voters can be reached", m.GetLeader(), m.GetTerm(), voters)
	}
	if voters == 2 {
		c.warn("voters", "add a third server", "two voters stop when either does")
	}
	if m.GetFrozen() {
		next := "sluice cluster thaw, once its reason has passed"
		if m.GetFrozenBy() == state.RestoreFreeze {
			next = "sluice cluster thaw, once sluice node list shows the nodes ready: no device gets work until then"
		}
		c.warn("decisions", next, "frozen by Override/%s: %s", m.GetFrozenBy(), m.GetFrozenBecause())
	} else {
		c.ok("decisions", "not frozen")
	}
	versions := map[string]bool{}
	for _, s := range m.GetMembers() {
		if !answers(s) {
			next := "check that it runs and is reachable at " + first(s.GetGrpcAddress(), s.GetRaftAddress())
			if leading(m) != nil { // else nothing can be removed
				next += "; sluice cluster remove " + s.GetId() + " only if it, or its disk, is gone for good"
			}
			c.fail(s.GetId(), next, "is %s", s.GetState())
			continue
		}
		versions[s.GetVersion()] = true
		c.member(s)
	}
	if len(versions) > 1 {
		c.warn("versions", "finish the upgrade", "the servers run %d versions", len(versions))
	}
	if text, next := unraised(m); text != "" {
		c.warn("commands", next, "%s", text)
	}
	c.backups(m, time.Now())
	c.store(m.GetSelf(), m.GetStore())
}

func (c checkup) member(s *sluicev1.Member) {
	before := len(c.Findings)
	if s.GetTrouble() != "" {
		c.fail(s.GetId(), "see its checks below; docs/operations.md", "%s", s.GetTrouble())
	}
	clock := time.Duration(s.GetClockMs()) * time.Millisecond
	unsure := time.Duration(s.GetClockErrorMs()) * time.Millisecond
	switch off := clock.Abs() - unsure; {
	case off > clockFail:
		c.fail(s.GetId()+" clock", "repair NTP there", "is off by %s", clock)
	case off > clockWarn:
		c.warn(s.GetId()+" clock", "repair NTP there", "is off by %s", clock)
	}
	switch left := time.Until(time.UnixMilli(s.GetCertificateUntilMs())); {
	case left <= 0:
		c.fail(s.GetId()+" certificate", "its log says why it cannot renew it: journalctl -u sluice-server", "has ended")
	case left < certificateWarn:
		c.warn(s.GetId()+" certificate", "its log says why it cannot renew it: journalctl -u sluice-server", "ends in %s", span(left.Milliseconds()))
	}
	if free, size := s.GetDiskFree(), s.GetDiskSize(); free >= 0 && size > 0 {
		switch {
		case free < diskFailBytes:
			c.fail(s.GetId()+" disk", "make room below its data directory", "has %s left", bytesWords(free))
		case free < size/100*diskWarnPercent:
			c.warn(s.GetId()+" disk", "make room below its data directory", "has %s left of %s", bytesWords(free), bytesWords(size))
		}
	}
	if text, _, _ := strings.Cut(s.GetStoreTrouble(), "; next: "); text != "" {
		c.warn(s.GetId()+" etcd", "check that etcd runs, and that "+s.GetId()+" reaches it", "%s", text)
	}
	if s.GetBehind() > lagWarn {
		c.warn(s.GetId()+" log", "look at its disk and network", "is %d entries behind", s.GetBehind())
	}
	if !s.GetHistoryComplete() {
		c.warn(s.GetId()+" history", "the server fetches it from the others; after a restore from a backup no server has it", "has a gap: the ledger cannot be verified there")
	}
	if copied := s.GetBooksCopy(); copied != "" && copied != "ok" {
		text, next, _ := strings.Cut(copied, "; next: ")
		c.warn(s.GetId()+" books", next, "are not copied: %s", text)
	}
	if len(c.Findings) == before {
		c.ok(s.GetId(), "%s, clock %+d ms, certificate for %s, %s free, %d entries behind", s.GetState(), s.GetClockMs(),
			span(time.Until(time.UnixMilli(s.GetCertificateUntilMs())).Milliseconds()), bytesWords(s.GetDiskFree()), s.GetBehind())
	}
}

func (c checkup) policyStore(st *sluicev1.Status) {
	age := time.Duration(st.GetConfigAgeMs()) * time.Millisecond
	switch state := st.GetConfigState(); {
	case state == "followed by the leader":
		c.warn("policy store", "sluice doctor again when a server leads", "the server that answered does not follow it")
	case strings.HasPrefix(state, "ok") && state != "ok":
		c.warn("policy store", "sluice policy get shows which; apply it again", "%s", state)
	case state != "ok":
		text, next, told := strings.Cut(state, "; next: ")
		if !told {
			next = "check etcd; until then the last good policy stays in force"
		}
		c.fail("policy store", next, "%s", text)
	case age > policyOldWarn:
		c.warn("policy store", "check etcd", "revision %d, read %s ago", st.GetConfigRevision(), span(age.Milliseconds()))
	default:
		c.ok("policy store", "revision %d, read %s ago", st.GetConfigRevision(), span(age.Milliseconds()))
	}
}

func (c checkup) quotes(st *sluicev1.Status) {
	var stale []string
	for _, q := range st.GetQuotes() {
		if q.GetStale() {
			stale = append(stale, q.GetFeed()+" ("+span(q.GetAgeMs())+" old)")
		}
	}
	for _, f := range sharedFaults(st.GetFeedsFailing()) {
		c.warn("feeds", first(f[0].GetNext(), "sluice feed check "+f[0].GetFeed()), "%s", faultWords(f...))
	}
	if len(stale) > 0 {
		c.warn("feeds", "check their sources; a coin is mined by its last figures only for Cluster.priceHold", "stale: %s", strings.Join(stale, ", "))
	} else if len(st.GetFeedsFailing()) == 0 {
		c.ok("feeds", "%d read, none stale", len(st.GetQuotes()))
	}
	for _, s := range st.GetSites() {
		if assumed := s.GetEnergyAssumedMicroPerKwh(); !s.GetEnergyKnown() && assumed > 0 {
			c.warn("energy at "+s.GetName(), "check the feed of its tariff; its hours are priced when the price comes", "price not known: work starts only if it pays at %s, the highest price of the last day",
				perKWh(assumed, st.GetCurrency()))
		}
	}
}

func (c checkup) nodes(nodes []*sluicev1.Node) {
	var silent, fenced, degraded []string
	for _, n := range nodes {
		switch n.GetState() {
		case "unknown":
			silent = append(silent, n.GetId())
		case "fenced":
			fenced = append(fenced, n.GetId())
		}
		for _, d := range n.GetDrivers() {
			if s := workload.DriverState(d.GetState()); s != workload.DriverOK && s != workload.DriverAbsent && s != workload.DriverNotBuilt {
				degraded = append(degraded, n.GetId()+" ("+driverWords(d.GetDriver(), d.GetState(), d.GetDevices(), d.GetText(), d.GetNext())+")")
			}
		}
	}
	if len(silent) > 0 {
		c.warn("nodes", "run sluice doctor on them; sluice node fence is only for a machine that you have seen powered off", "not heard: %s", some(silent))
	}
	if len(fenced) > 0 {
		c.warn("nodes", "boot them, or reboot those that still run", "fenced: %s", some(fenced))
	}
	if len(degraded) > 0 {
		c.warn("drivers", "sluice node show NODE", "%s", some(degraded))
	}
	if len(silent)+len(fenced)+len(degraded) == 0 {
		c.ok("nodes", "all %d answer, and their drivers work", len(nodes))
	}
}

func (c checkup) devices(gpus []*sluicev1.Gpu) {
	var out []string
	for _, g := range gpus {
		if g.GetUse() == string(workload.Quarantined) || g.GetHealth() == string(workload.InQuarantine) {
			out = append(out, g.GetId())
		}
	}
	if len(out) > 0 {
		c.warn("devices", "sluice explain gpu DEVICE", "in quarantine: %s", some(out))
		return
	}
	c.ok("devices", "none of %d in quarantine", len(gpus))
}

// documents names what is stored though this version does not act on it.
func (c checkup) documents(docs *sluicev1.ListPoliciesResponse) {
	var idle []string
	var all []config.Document
	for _, p := range docs.GetPolicies() {
		parsed, err := config.Parse(policyKey(p), []byte(p.GetYaml()))
		if err != nil {
			continue // written by a newer program; the server has judged it
		}
		all = append(all, parsed...)
		for _, d := range parsed {
			if keys := planner.NotActedOn(d); len(keys) > 0 {
				idle = append(idle, policyKey(p)+" "+strings.Join(keys, ", "))
			}
		}
	}
	c.algorithms(all)
	if len(docs.GetInvalid()) > 0 {
		c.fail("policy", "apply them again", "cannot be used: %s", some(docs.GetInvalid()))
	}
	if len(idle) > 0 {
		c.warn("policy", "do not rely on them", "stored, but not acted on: %s", some(idle))
	}
	if len(docs.GetInvalid())+len(idle) == 0 {
		c.ok("policy", "%s, every field acted on", count(int64(len(docs.GetPolicies())), "document"))
	}
}

// algorithms names those that are probably misspelt. A profile that no coin fits may be meant so.
func (c checkup) algorithms(docs []config.Document) {
	var notes []string
	set := config.NewSet(docs...)
	for _, d := range docs {
		notes = append(notes, slices.DeleteFunc(d.Unmatched(set), func(note string) bool { return !strings.HasSuffix(note, "?") })...)
	}
	if len(notes) > 0 {
		c.warn("algorithms", "spell them alike in Coin, Miner and DeviceProfile", "%s", some(notes))
	}
}

// some names the first few.
func some(list []string) string {
	const few = 5
	if len(list) > few {
		return strings.Join(list[:few], ", ") + fmt.Sprintf(" and %d more", len(list)-few)
	}
	return strings.Join(list, ", ")
}
