package policyfile

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

const editAgain = "edit the file, for which a new comment is enough"

// follow compares the file's content with the record.
func (s *Service) follow(ctx context.Context, text string) (*fault, error) {
	v, digest := s.cluster.View(), digestOf([]byte(text))
	r, leads := recordIn(v), s.cluster.Leads()
	own, known := r.Copies[s.Self]
	changed := own.Digest != digest
	if leads && digest != r.newest() && (changed || own.Due) {
		return s.take(ctx, v, text)
	}
	if changed {
		// The file of a server that has just joined may be of any age.
		own = serverCopy{Digest: digest, Due: digest != r.newest() && (known || r.newest() == "")}
		r.Copies[s.Self] = own
		s.aheadSince = s.passes
		if err := s.save(ctx, &r); err != nil {
			return nil, err
		}
	}
	switch {
	case digest == r.newest() && leads && r.Proposed != nil:
		return s.followProposal(ctx, v, *r.Proposed, text)
	case digest == r.newest(), own.Due && s.passes-s.aheadSince < copyPasses:
		return nil, nil
	}
	return &fault{text: "The policy file " + s.path + " on " + s.Self + " is not applied, because it differs from the one that the cluster took last",
		next: "give all servers the same file; to apply this content again, " + editAgain}, nil
}

// followProposal describes a change that is not in force. It replaces one that nobody can approve any more.
func (s *Service) followProposal(ctx context.Context, v *state.View, own proposed, text string) (*fault, error) {
	p, waits := v.Proposal(own.ID)
	if !waits {
		return &fault{text: fmt.Sprintf("The policy file %s is not in force, because change %d was rejected or has expired", s.path, own.ID),
			next: "take the change out of the file; or, to propose it again, " + editAgain}, nil
	}
	if _, err := change.FromProposal(v, p); err != nil && p.Approved == "" {
		return s.take(ctx, v, text)
	}
	return s.awaitsApproval(own.ID), nil
}

func (s *Service) awaitsApproval(id uint64) *fault {
	return &fault{text: fmt.Sprintf("The policy file %s is not in force yet, because change %d waits for approval", s.path, id),
		next: fmt.Sprintf("check it with sluice policy proposals %d, and then run sluice policy approve %d", id, id), awaitsApproval: true}
}

// noteApproval records that a proposal has come into force.
func (s *Service) noteApproval(ctx context.Context) error {
	v := s.cluster.View()
	r := recordIn(v)
	if r.Proposed == nil || !r.Proposed.inForce(v.Policy) {
		return nil
	}
	if p, waits := v.Proposal(r.Proposed.ID); waits && p.Approved == "" { // People have made the same change, so take withdraws it.
		return nil
	}
	r.Applied, r.Proposed = r.Proposed.content, nil
	if r.Applied.AlertUntil != 0 {
		r.Applied.AlertUntil = alertEnd()
	}
	return s.save(ctx, &r)
}

// take applies or proposes the file, and remembers a refusal.
func (s *Service) take(ctx context.Context, v *state.View, text string) (*fault, error) {
	now := attempt{digestOf([]byte(text)), v.Edition().Number(), v.Agreed()}
	if s.refused.attempt == now && s.passes-s.refused.pass < retryPasses {
		return s.refused.fault, nil
	}
	s.refused = refusal{}
	newest, err := part.Newest(ctx, s.cluster)
	if err != nil {
		return nil, err
	}
	if recordIn(newest).index != recordIn(v).index { // A former leader has acted on its own file.
		return nil, workload.Errorf(workload.Unavailable, "this server has not caught up with the log")
	}
	r := recordIn(newest)
	if err := s.withdraw(ctx, newest, &r); err != nil {
		return nil, err
	}
	if now.digest != r.Applied.Digest { // Otherwise the file has only taken back a proposal.
		err = s.submit(ctx, newest, &r, text)
	}
	kind := workload.KindOf(err)
	overtaken := kind == workload.Conflict && s.cluster.View().Edition() != newest.Edition()
	if kind == workload.Unavailable || kind == workload.NotLeader || overtaken {
		return nil, err
	}
	if err != nil {
		s.refused = refusal{now, s.passes, s.describeRefusal(err)}
		return s.refused.fault, nil
	}
	for server, other := range r.Copies { // Each copy stands alone, so the order does not matter.
		r.Copies[server] = serverCopy{Digest: other.Digest}
	}
	r.Copies[s.Self] = serverCopy{Digest: now.digest}
	if err := s.save(ctx, &r); err != nil || r.Proposed == nil {
		return nil, err
	}
	return s.awaitsApproval(r.Proposed.ID), nil
}

// maxFaultsShown keeps the incident of a file with many mistakes readable.
const maxFaultsShown = 5

func (s *Service) describeRefusal(err error) *fault {
	var faults []string
	for _, f := range workload.FaultsOf(err) { // The error's own text quotes lines of the file, which may hold a pool's password.
		faults = append(faults, describeFault(f))
	}
	if len(faults) == 0 {
		faults = strings.Split(err.Error(), "\n")
	}
	next := "correct the file, and the server applies it by itself"
	if hint := workload.NextOf(err); hint != "" {
		next = hint + "; the server tries the file again by itself"
	}
	return &fault{text: "The policy file " + s.path + " is refused, so the policy stays as it is: " + joinFirst(faults, maxFaultsShown), next: next}
}

// joinFirst joins at most limit texts, and counts the others.
func joinFirst(texts []string, limit int) string {
	if more := len(texts) - limit; more > 0 {
		return fmt.Sprintf("%s; and %d more", strings.Join(texts[:limit], "; "), more)
	}
	return strings.Join(texts, "; ")
}

func describeFault(f workload.Fault) string {
	text := f.Text
	if f.Path != "" {
		text = f.Path + ": " + text
	}
	if f.Line > 0 {
		text = fmt.Sprintf("line %d, column %d: %s", f.Line, f.Column, text)
	}
	return text
}

// withdraw ends the proposals of earlier content, so that nobody approves what the file no longer says.
func (s *Service) withdraw(ctx context.Context, v *state.View, r *record) error {
	for _, p := range v.Proposals {
		if _, waits := v.Proposal(p.ID); !waits || !isFile(p.By) {
			continue
		}
		judged := &state.ProposalDecided{ID: p.ID, Why: "the policy file or the policy has changed since"}
		if _, _, err := part.Commit(s.asFile(ctx), s.cluster, state.Command{Judged: judged}); err != nil {
			return err
		}
	}
	if r.Proposed == nil {
		return nil
	}
	r.Proposed = nil
	r.Copies[s.Self] = serverCopy{Digest: r.Copies[s.Self].Digest, Due: true}
	return s.save(ctx, r)
}

// lateVersion is a version of the file that etcd has stored, but that did not come into force in time. The next attempt
// no longer finds the users' changes that it has replaced.
type lateVersion struct {
	digest string
	edits  []string
}

// submit passes the file through the checks of `sluice policy apply`, and enters the result into r.
func (s *Service) submit(ctx context.Context, v *state.View, r *record, text string) error {
	docs, err := config.Parse(s.path, []byte(text))
	if err != nil {
		return err
	}
	remove, warnings, err := s.removals(ctx, v, r.Applied, docs)
	if err != nil {
		return err
	}
	planned, err := change.ParseWhole(v, s.path, text, remove)
	if err != nil {
		return err
	}
	edits, err := s.replacedEdits(ctx, v, r.Applied, planned)
	if err != nil {
		return err
	}
	isFirst := r.Applied.Digest == ""
	if isFirst && len(edits) > 0 && !allowsOverwrite(text) {
		return overwriteError(edits)
	}
	digest := digestOf([]byte(text))
	if len(edits) == 0 && s.late.digest == digest {
		edits = s.late.edits
	}
	m, c, err := s.apply(s.asFile(ctx), &sluicev1.ApplyPolicyRequest{File: s.path, Document: text, Delete: remove,
		CheckIndex: v.Edition().Number(), Comment: "the policy file on " + s.Self + " has changed"})
	if workload.IsKept(err) {
		s.late = lateVersion{digest, edits}
	}
	if err != nil {
		return err
	}
	s.late = lateVersion{}
	warnings = append(warnings, m.GetWarnings()...)
	for _, note := range slices.Concat(warnings, m.GetNotes()) {
		s.Logger.Warn("a note on the policy file", "file", s.path, "note", note)
	}
	taken := content{Path: s.path, Digest: digest, Documents: map[string]string{}, Warnings: warnings}
	if len(warnings) > 0 || (len(edits) > 0 && !isFirst) { // A first application replaces changes only on request.
		taken.AlertUntil = alertEnd()
	}
	for _, edit := range edits {
		taken.Warnings = append(taken.Warnings, "it replaces a user's change: "+edit)
	}
	for _, d := range docs {
		taken.Documents[d.Key().String()] = digestIn(c.After, d.Key())
	}
	if m.GetProposal() == nil {
		s.Logger.Info("the policy file is applied", "file", s.path, "revision", m.GetRevision(), "changes", len(c.Diff))
		r.Applied = taken
		return nil
	}
	r.Proposed = &proposed{content: taken}
	for _, d := range c.Diff {
		if _, named := taken.Documents[d.Key.String()]; named || d.Op == config.Removed { // Sluice files a tariff's older contracts itself.
			r.Proposed.Changes = append(r.Proposed.Changes, d.Key)
		}
	}
	r.Proposed.ID, err = strconv.ParseUint(m.GetProposal().GetId(), 10, 64)
	return err
}

// removals lists the documents that have left the file, and that nobody has changed since the file wrote them.
// The warnings name those that stay.
func (s *Service) removals(ctx context.Context, v *state.View, before content, docs []config.Document) (remove, warnings []string, err error) {
	named := config.NewSet(docs...)
	for _, name := range slices.Sorted(maps.Keys(before.Documents)) {
		key, err := config.ParseKey(name)
		if _, stays := named.Get(key); err != nil || stays || digestIn(v.Policy, key) == "" {
			continue
		}
		past, err := s.store.History(ctx, key)
		if err != nil && workload.KindOf(err) != workload.NotFound {
			return nil, nil, err
		}
		written := before.Documents[name]
		if digestIn(v.Policy, key) != written || slices.Contains(before.Recreated, name) || editedSinceFile(past, written) {
			warnings = append(warnings, name+" has left the file, but stays because a user has changed it (to remove it: sluice policy delete "+name+")")
			continue
		}
		if err := checkSiteEmpty(v, key); err != nil {
			return nil, nil, err
		}
		remove = append(remove, name)
	}
	return remove, warnings, nil
}

// checkSiteEmpty keeps a renamed Site from leaving its nodes without their power cap, tariff and bans. Nobody sees a preview
// of the file's changes.
func checkSiteEmpty(v *state.View, key config.Key) error {
	if key.Kind != config.KindSite {
		return nil
	}
	for _, id := range v.NodeIDs() {
		if v.Nodes.Ref(id).Site == workload.SiteName(key.Name) {
			return workload.Errorf(workload.Invalid, "it would remove %s, where node %s would run on without a power cap or tariff", key, id).
				Hint("keep that name in the file until its nodes have left: sluice node move %s --site SITE", id)
		}
	}
	return nil
}

// editedSinceFile finds the edits that left no trace in the text, such as deleting a document and creating it again.
// past has the newest version first.
func editedSinceFile(past []config.Version, written string) bool {
	for _, version := range past {
		if isFile(version.Actor) {
			return false
		}
		if version.Document == nil || digestOf(config.Render(*version.Document)) != written {
			return true
		}
	}
	return len(past) > 0 && !slices.Contains(refillActors, past[len(past)-1].Actor)
}

// refillActors write the policy into a new etcd, which has lost the earlier authors.
var refillActors = []string{"restore", "scheduler"}

// asFile makes the file the caller. Whoever can write it controls the server's flags too, so it has an admin's rights.
func (s *Service) asFile(ctx context.Context) context.Context {
	return identity.WithCaller(ctx, identity.Caller{Name: actorPrefix + s.path, Roles: []identity.Role{identity.Admin}})
}

// save stores the record, unless another server has changed it since it was read.
func (s *Service) save(ctx context.Context, r *record) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	setting := &state.SettingChanged{Name: settingName, Sealed: data, Digest: r.newest(), Over: r.index}
	r.index, _, err = part.Commit(s.asFile(ctx), s.cluster, state.Command{Setting: setting})
	return err
}
