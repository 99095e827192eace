package api

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
)

// edited is a request that plans or applies documents.
type edited interface {
	GetFile() string
	GetDocument() string
	GetDelete() []string
	GetPrune() bool
}

// readEdit is change.Parse for a request. With prune, the documents in force that the request
// lacks join the removals, which it returns as a whole.
func readEdit(v *state.View, req edited) (c change.Change, remove []string, err error) {
	remove = req.GetDelete()
	if req.GetPrune() {
		if remove, err = change.Prune(v, req.GetFile(), req.GetDocument(), remove); err != nil {
			return c, nil, err
		}
	}
	c, err = change.Parse(v, req.GetFile(), req.GetDocument(), remove)
	return c, remove, err
}
