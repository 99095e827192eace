package api

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/scheduler/parts/policy/policyfile"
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
	parse := change.Parse
	if req.GetPrune() {
		parse = change.ParseWhole
		if remove, err = change.Prune(v, req.GetFile(), req.GetDocument(), remove); err != nil {
			return c, nil, err
		}
	}
	c, err = parse(v, req.GetFile(), req.GetDocument(), remove)
	return c, remove, err
}

// authorsTimeout keeps a plan possible while the policy store is down.
const authorsTimeout = 3 * time.Second

// authorNotes says whose work a change removes or takes back.
func (o *operator) authorNotes(ctx context.Context, c change.Change, prunes bool) (notes []string) {
	ctx, cancel := context.WithTimeout(ctx, authorsTimeout)
	defer cancel()
	historyOf := func(key config.Key) []config.Version {
		past, _ := o.core.Policy().History(ctx, key) // Without the store, the authors stay unknown.
		return past
	}
	if prunes {
		notes = c.PruneNotes(func(key config.Key) string {
			if past := historyOf(key); len(past) > 0 {
				return past[0].Actor
			}
			return ""
		})
	}
	actor := identity.CallerFrom(ctx).Actor()
	return slices.Concat(notes, c.UndoneNotes(actor, historyOf), policyfile.Notes(o.core.View(), c, actor))
}
