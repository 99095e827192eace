package api

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// edited is a request that plans or applies documents.
type edited interface {
	GetFile() string
	GetDocument() string
	GetDelete() []string
	GetPrune() bool
}

// readEdit is readChange for a request. With prune, the documents in force that the request
// lacks join the removals, which it returns as a whole.
func readEdit(v *state.View, req edited) (c change, remove []string, err error) {
	remove = req.GetDelete()
	if req.GetPrune() {
		if remove, err = pruned(v, req); err != nil {
			return c, nil, err
		}
	}
	c, err = readChange(v, req.GetFile(), req.GetDocument(), remove)
	return c, remove, err
}

// pruned adds the documents that a request lacks to those that it deletes. Orders stay: a
// pipeline must not lift the curtailment that somebody ordered a minute ago.
func pruned(v *state.View, req edited) ([]string, error) {
	docs, err := config.Parse(cmp.Or(req.GetFile(), "policy"), []byte(req.GetDocument()))
	if err != nil {
		return nil, err
	}
	if len(docs) == 0 {
		return nil, workload.Errorf(workload.Invalid, "prune: without a document it would remove the whole policy").Hint("send all documents that should stay")
	}
	named := map[config.Key]bool{}
	for _, d := range docs {
		named[d.Key()] = true
	}
	remove := slices.Clone(req.GetDelete())
	for _, text := range remove {
		key, err := config.ParseKey(text)
		if err != nil {
			return nil, err
		}
		named[key] = true
	}
	for d := range v.Policy.All() {
		if !named[d.Key()] && d.Kind != config.KindOverride {
			remove = append(remove, d.Key().String())
		}
	}
	return remove, nil
}

// absent lists the documents that stay in force although the change does not name them.
func (c change) absent() (keys []string) {
	named := map[config.Key]bool{}
	for _, e := range c.edits {
		named[e.Key()] = true
	}
	for d := range c.after.All() {
		if !named[d.Key()] {
			keys = append(keys, d.Key().String())
		}
	}
	return keys
}
