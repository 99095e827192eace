package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// proposalLife is how long a change waits for a second person.
	proposalLife = 7 * 24 * time.Hour
	// maxProposed bounds what waits in the memory of every server.
	maxProposed = 256 << 10
	// approvals that other changes of policy come before are tried again.
	approveTries = 3
)

// guarded says whether a change waits for a second person: the policy in force names its
// kinds, and what it names them by is guarded with them.
func (c change) guarded(before *config.Set) bool {
	was, now := before.Cluster(), c.after.Cluster()
	if len(was.SecondApprover) == 0 {
		return false
	}
	if !slices.Equal(was.SecondApprover, now.SecondApprover) || !reflect.DeepEqual(was.Payout, now.Payout) {
		return true
	}
	guards := func(kind config.Kind) bool { return slices.Contains(was.SecondApprover, string(kind)) }
	return slices.ContainsFunc(c.diff, func(d config.Change) bool {
		if d.Key.Kind == config.KindPrices { // It implies documents of both kinds.
			return guards(config.KindCoin) || guards(config.KindFeed)
		}
		return guards(d.Key.Kind)
	})
}

// digest stands for the documents that a change touches, before and after.
func (c change) digest(before *config.Set) string {
	sum := sha256.New()
	for _, d := range c.diff {
		fmt.Fprintf(sum, "%s %q\n", d.Op, d.Key)
		for _, set := range []*config.Set{before, c.after} {
			if doc, there := set.Get(d.Key); there {
				fmt.Fprintf(sum, "%q\n", config.Render(doc))
			}
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

// propose keeps a change until another person has approved it.
func (o *operator) propose(ctx context.Context, v *state.View, c change, req *sluicev1.ApplyPolicyRequest, m *sluicev1.ApplyPolicyResponse) error {
	if len(req.GetDocument()) > maxProposed {
		return workload.Errorf(workload.Exhausted, "%d bytes are too many for a change that waits for another person; at most %d", len(req.GetDocument()), maxProposed).Hint("propose it in parts")
	}
	if _, err := o.preview(ctx, v, c); err != nil { // which is noted with it
		return err
	}
	digest := c.digest(v.Policy)
	index, _, err := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "propose"), Proposed: &state.ChangeProposed{Document: req.GetDocument(), File: req.GetFile(), Delete: req.GetDelete(),
		Comment: req.GetComment(), Changes: c.diff, Digest: digest, Foreseen: o.previews.of(digest), Life: workload.Instant(proposalLife.Milliseconds())}})
	if err != nil {
		return err
	}
	now := o.core.View()
	p, waits := now.Proposal(index)
	if !waits {
		return workload.Errorf(workload.Conflict, "change %d was judged at once", index).Hint("sluice audit list change/%d", index)
	}
	m.Proposal, _ = o.proposal(now, identity.CallerFrom(ctx), p)
	m.Notes = append(m.Notes, fmt.Sprintf("not in force: another person has to approve it until %s: sluice policy approve %d", p.Expires.Time().UTC().Format(time.RFC3339), p.ID))
	return nil
}

// again works out what a proposal changes now, and refuses where that is not what was
// previewed.
func again(v *state.View, p state.Proposal) (change, error) {
	c, err := readChange(v, p.File, p.Document, p.Delete)
	if err != nil {
		return c, workload.Errorf(workload.Conflict, "it does not fit the policy of now: %w", err).Hint("propose it again")
	}
	if c.digest(v.Policy) == p.Digest {
		return c, nil
	}
	var moved []string
	for _, was := range p.Changes {
		if !slices.ContainsFunc(c.diff, func(d config.Change) bool { return reflect.DeepEqual(d, was) }) {
			moved = append(moved, was.Key.String())
		}
	}
	if len(moved) == 0 {
		moved = append(moved, "a document of it")
	}
	return c, workload.Errorf(workload.Conflict, "%s changed since it was proposed", strings.Join(moved, ", ")).Hint("propose it again: sluice policy plan shows its effect now")
}

// mayApprove says whether a caller may put somebody's change in force.
func (c change) mayApprove(v *state.View, caller identity.Caller, by string) error {
	if caller.Actor() == by {
		return workload.Errorf(workload.Denied, "%s has proposed it, and it takes a second person", by).Hint("somebody else approves it; sluice policy reject takes it back")
	}
	if c.rebinds(v) {
		return identity.MayBind(caller, v.Ruling(c.after))
	}
	return identity.MayApprove(caller, kindsOf(c.diff))
}

// proposal tells of one that waits, and what it changes now unless it is outdated.
func (o *operator) proposal(v *state.View, caller identity.Caller, p state.Proposal) (*sluicev1.Proposal, change) {
	m := &sluicev1.Proposal{Id: strconv.FormatUint(p.ID, 10), By: p.By, AtMs: int64(p.At), ExpiresMs: int64(p.Expires), Comment: p.Comment, Digest: p.Digest, Changes: change{diff: p.Changes}.messages(), ApprovedBy: p.Approved}
	c, err := again(v, p)
	if err != nil {
		m.Outdated = err.Error()
	}
	m.MayApprove = err == nil && c.mayApprove(v, caller, p.By) == nil
	return m, c
}

func (o *operator) ListProposals(ctx context.Context, req *sluicev1.ListProposalsRequest) (*sluicev1.ListProposalsResponse, error) {
	m, err := o.listProposals(ctx, req)
	return answer(o, "ListProposals", m, err)
}

func (o *operator) listProposals(ctx context.Context, req *sluicev1.ListProposalsRequest) (*sluicev1.ListProposalsResponse, error) {
	v, caller := o.core.View(), identity.CallerFrom(ctx)
	m := &sluicev1.ListProposalsResponse{}
	if req.GetId() == "" {
		for _, p := range v.Proposals {
			if p.Expires > max(v.Wall, workload.InstantOf(time.Now())) {
				one, _ := o.proposal(v, caller, p)
				m.Proposals = append(m.Proposals, one)
			}
		}
		return m, nil
	}
	p, err := waiting(v, req.GetId())
	if err != nil {
		return nil, err
	}
	one, c := o.proposal(v, caller, p)
	one.Document, one.Delete = p.Document, p.Delete
	if one.Outdated == "" {
		if one.Plan, err = o.preview(ctx, v, c); err != nil {
			return nil, err
		}
	}
	m.Proposals = append(m.Proposals, one)
	return m, nil
}

// waiting finds a proposal by what people call it.
func waiting(v *state.View, id string) (state.Proposal, error) {
	number, err := strconv.ParseUint(strings.TrimPrefix(id, "change/"), 10, 64)
	if err != nil {
		return state.Proposal{}, workload.Errorf(workload.Invalid, "id: %.40q is no proposal", id).Hint("sluice policy proposals lists them by number")
	}
	p, ok := v.Proposal(number)
	if !ok {
		return p, workload.Errorf(workload.NotFound, "no change %d waits: it was approved or rejected, or it expired", number).Hint("sluice policy proposals; sluice audit list change/%d", number)
	}
	return p, nil
}

func (o *operator) JudgeProposal(ctx context.Context, req *sluicev1.JudgeProposalRequest) (*sluicev1.ApplyPolicyResponse, error) {
	m, err := o.judgeProposal(ctx, req)
	return answer(o, "JudgeProposal", m, err)
}

func (o *operator) judgeProposal(ctx context.Context, req *sluicev1.JudgeProposalRequest) (*sluicev1.ApplyPolicyResponse, error) {
	v, err := o.newest(ctx)
	if err != nil {
		return nil, err
	}
	p, err := waiting(v, req.GetId())
	if err != nil {
		return nil, err
	}
	if len(req.GetWhy()) > maxNote {
		return nil, workload.Errorf(workload.Invalid, "why: is longer than %d bytes", maxNote)
	}
	if req.GetDigest() != "" && req.GetDigest() != p.Digest {
		return nil, workload.Errorf(workload.Conflict, "digest: change %d has %s", p.ID, p.Digest).Hint("look at it again: sluice policy proposals %d", p.ID)
	}
	caller := identity.CallerFrom(ctx)
	judged := &state.ProposalJudged{ID: p.ID, Approve: !req.GetReject(), Why: req.GetWhy()}
	if req.GetReject() {
		if caller.Actor() != p.By { // who may not put it in force may not drop it either
			if err := (change{diff: p.Changes, after: v.Policy}).mayApprove(v, caller, p.By); err != nil {
				return nil, err
			}
		}
		if _, _, err := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "judge"), Judged: judged}); err != nil {
			return nil, err
		}
		m, _ := o.proposal(v, caller, p)
		return &sluicev1.ApplyPolicyResponse{Revision: v.Edition().Number(), Proposal: m}, nil
	}
	c, err := again(v, p)
	if err != nil {
		return nil, err
	}
	if err := c.mayApprove(v, caller, p.By); err != nil {
		return nil, err
	}
	if _, _, err := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "judge"), Judged: judged}); err != nil {
		return nil, err
	}
	return o.enact(ctx, p, caller.Actor())
}

// kindsOf are the kinds of document that changes touch. The key that signs wallets, and who
// has to approve them, are judged like a wallet.
func kindsOf(changes []config.Change) (kinds []string) {
	for _, d := range changes {
		kind := d.Key.Kind
		if kind == config.KindCluster && !slices.ContainsFunc(d.Fields, func(f config.FieldChange) bool {
			return !strings.HasPrefix(f.Path, "payout") && !strings.HasPrefix(f.Path, "secondApprover")
		}) {
			kind = config.KindWallet
		}
		kinds = append(kinds, string(kind))
	}
	return kinds
}

// enact stores a change that was approved, exactly as it was previewed. Documents that it
// does not touch may change meanwhile.
func (o *operator) enact(ctx context.Context, p state.Proposal, approver string) (*sluicev1.ApplyPolicyResponse, error) {
	why := strings.TrimSpace(p.Comment + " (approved by " + approver + ")")
	for tries := 1; ; tries++ {
		v, err := o.newest(ctx)
		if err != nil {
			return nil, err
		}
		c, err := again(v, p)
		if err != nil {
			return nil, err
		}
		revision, err := o.store(ctx, v, config.Batch{Edits: c.edits, Actor: p.By, Comment: why, Foreseen: p.Foreseen}, true)
		if workload.KindOf(err) == workload.Conflict && tries < approveTries {
			continue
		}
		if err != nil && !workload.IsKept(err) {
			return nil, workload.Errorf(workload.KindOf(err), "change %d is approved, and not in force: %w", p.ID, err).Hint("approve it again once that is fixed")
		}
		if _, _, told := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "stored"), Judged: &state.ProposalJudged{ID: p.ID, Stored: true}}); told != nil {
			o.log.Warn("a change that is in force is still listed as waiting", "change", p.ID, "err", told)
		}
		if err != nil {
			return nil, err
		}
		return &sluicev1.ApplyPolicyResponse{Revision: revision, Changes: c.messages(), Notes: c.notes}, nil
	}
}
