package faultsim

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// policyStore stands for etcd.
type policyStore struct {
	config.Snapshot
	// pending holds what follows once the log has a revision, in the order of the revisions.
	pending []onRevision
}

type onRevision struct {
	revision int64
	do       func()
}

// write stores documents. Each replaces the one of its name.
func (w *world) write(text string) {
	docs, err := config.Parse("sim.yaml", []byte(text))
	must(err)
	var edits []config.Edit
	for i := range docs {
		edits = append(edits, config.Edit{Put: &docs[i]})
	}
	w.edit(edits...)
}

// declare stores one document and tells of it.
func (w *world) declare(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.logEvent("%s", text)
	w.write(text)
}

func (w *world) edit(edits ...config.Edit) {
	var docs []config.Document
	set := w.store.Set().With(edits...)
	for _, kind := range config.Kinds {
		for d := range set.OfKind(kind) {
			if d.ImpliedBy == "" {
				docs = append(docs, d)
			}
		}
	}
	w.store.Revision++
	w.store.Batch, w.store.Documents = w.store.Revision, docs
}

// onceInForce calls do when the log has all that was written so far.
func (w *world) onceInForce(do func()) {
	w.store.pending = append(w.store.pending, onRevision{w.store.Revision, do})
}

// policyApplied runs after the log has taken a revision.
func (w *world) policyApplied() {
	if issues := config.Validate(w.state.Policy); len(issues) > 0 {
		w.fail(ruleSetup, "the policy is invalid: %v", issues)
	}
	for d := range w.state.Policy.OfKind(config.KindFeed) {
		if slices.ContainsFunc(d.Feed.Sources, func(s config.FeedSource) bool { return s.File == "" && s.Value == "" }) {
			panic("Feed/" + d.Name + " would be read over the network")
		}
	}
	for len(w.store.pending) > 0 && w.store.pending[0].revision <= w.state.Revision {
		w.store.pending[0].do()
		w.store.pending = w.store.pending[1:]
	}
}
