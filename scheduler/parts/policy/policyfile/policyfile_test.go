package policyfile

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// rig is a lone server with its log, its etcd and a file.
type rig struct {
	config.Source
	t        *testing.T
	service  *Service
	path     string
	state    *state.State
	follower bool
	versions map[config.Key][]config.Version // The newest comes first.
	outage   error                           // etcd answers with it.
	proposes bool                            // An application needs a second approver.
	late     error                           // The next application stores its change, and still answers with it.
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, path: filepath.Join(t.TempDir(), "policy.yaml"), state: state.New(), versions: map[config.Key][]config.Version{}}
	r.state.Apply(1, state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	r.service = New(part.Env{Self: "s1", Logger: slog.New(slog.DiscardHandler)}, r, r, r.apply, r.path)
	return r
}

func (r *rig) View() *state.View                       { return r.state.Clone().View() }
func (r *rig) Leads() bool                             { return !r.follower }
func (*rig) Changed() <-chan struct{}                  { return nil }
func (*rig) WaitApplied(context.Context, uint64) error { return nil }
func (*rig) CaughtUp(context.Context) error            { return nil }

func (r *rig) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	c.Version = state.SchemaVersion
	result := r.state.Apply(r.state.Index+1, c)
	return r.state.Index, result, result.Err()
}

func (r *rig) Load(context.Context) (stored config.Snapshot, _ error) {
	for d := range r.state.Policy.All() {
		stored.Documents = append(stored.Documents, d)
		stored.Words = append(stored.Words, config.Word{Key: d.Key(), Actor: r.versions[d.Key()][0].Actor})
	}
	return stored, r.outage
}

func (r *rig) History(_ context.Context, key config.Key) ([]config.Version, error) {
	if r.versions[key] == nil {
		return nil, workload.Errorf(workload.NotFound, "no such document")
	}
	return r.versions[key], r.outage
}

// store changes the policy in the name of an actor.
func (r *rig) store(actor, text string, remove ...string) change.Change {
	c, err := change.Parse(r.View(), "", text, remove)
	expect.NoError(r.t, err)
	for _, d := range c.Diff {
		version := config.Version{Actor: actor, Comment: map[string]string{FirstActor: FirstComment}[actor]}
		if document, exists := c.After.Get(d.Key); exists {
			version.Document = &document
		}
		r.versions[d.Key] = slices.Insert(r.versions[d.Key], 0, version)
	}
	_, _, err = r.Propose(r.t.Context(), state.Command{Policy: &state.PolicyChanged{Revision: r.state.Revision + 1, Documents: c.After}})
	expect.NoError(r.t, err)
	return c
}

func (r *rig) apply(ctx context.Context, req *sluicev1.ApplyPolicyRequest) (*sluicev1.ApplyPolicyResponse, change.Change, error) {
	if r.proposes {
		c, err := change.ParseWhole(r.View(), req.File, req.Document, req.Delete)
		expect.NoError(r.t, err)
		p := &state.ChangeProposed{Document: req.Document, Delete: req.Delete, Digest: c.Digest(r.state.Policy), Life: workload.HourMillis}
		id, _, err := part.Commit(ctx, r, state.Command{Proposed: p})
		return &sluicev1.ApplyPolicyResponse{Proposal: &sluicev1.Proposal{Id: fmt.Sprint(id)}}, c, err
	}
	c := r.store(identity.CallerFrom(ctx).Name, req.Document, req.Delete...)
	err := r.late
	r.late = nil
	return &sluicev1.ApplyPolicyResponse{}, c, err
}

// restore leaves etcd with the policy alone, and without its history.
func (r *rig) restore() {
	clear(r.versions)
	for d := range r.state.Policy.All() {
		r.versions[d.Key()] = []config.Version{{Actor: "restore", Document: &d}}
	}
}

// write changes the file, and returns its status once the server has read the same content twice.
func (r *rig) write(text string) *sluicev1.PolicyFileStatus {
	expect.NoError(r.t, os.WriteFile(r.path, []byte(text), 0o600))
	r.service.Pass(r.t.Context())
	r.service.Pass(r.t.Context())
	return r.service.Status()
}

func (r *rig) incidents() (checks []string) {
	var d sluicev1.DescribeResponse
	r.service.AddStatus(r.t.Context(), nil, &d)
	for _, f := range d.Faults {
		checks = append(checks, f.Check)
	}
	return checks
}

// tenants returns a document for each of some words such as "lab:2", which give a name and a fair share.
func tenants(words ...string) string {
	var documents []string
	for _, word := range words {
		name, share, _ := strings.Cut(word, ":")
		documents = append(documents, fmt.Sprintf("{kind: Tenant, name: %s, fairShare: %s}\n", name, share))
	}
	return strings.Join(documents, "---\n")
}
