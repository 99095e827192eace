package change

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// NeedsApproval reports whether a second person must approve the change. That is so if the Cluster lists kinds
// of document in secondApprover, and the change edits such a document, that list or the payout settings.
func (c Change) NeedsApproval(before *config.Set) bool {
	was, now := before.Cluster(), c.After.Cluster()
	if len(was.SecondApprover) == 0 {
		return false
	}
	if !slices.Equal(was.SecondApprover, now.SecondApprover) || !reflect.DeepEqual(was.Payout, now.Payout) {
		return true
	}
	guards := func(kind config.Kind) bool { return slices.Contains(was.SecondApprover, string(kind)) }
	return slices.ContainsFunc(c.Diff, func(d config.Change) bool {
		if d.Key.Kind == config.KindPrices { // A Prices document implies Coin and Feed documents.
			return guards(config.KindCoin) || guards(config.KindFeed)
		}
		return guards(d.Key.Kind) || (guards(config.KindWallet) && c.changesAccounts(before, d.Key))
	})
}

// Digest returns a hash of the changed documents, before and after the change.
func (c Change) Digest(before *config.Set) string {
	sum := sha256.New()
	for _, d := range c.Diff {
		fmt.Fprintf(sum, "%s %q\n", d.Op, d.Key)
		for _, set := range []*config.Set{before, c.After} {
			if doc, there := set.Get(d.Key); there {
				fmt.Fprintf(sum, "%q\n", config.Render(doc))
			}
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

// FromProposal parses a proposal against the present policy. It returns a Conflict if the change now
// differs from the one that was proposed.
func FromProposal(v *state.View, p state.Proposal) (Change, error) {
	if c, err := ParseWhole(v, p.File, p.Document, p.Delete); err == nil && c.Digest(v.Policy) == p.Digest {
		return c, nil // Only the digest tells whether a Rig came with prune.
	}
	c, err := Parse(v, p.File, p.Document, p.Delete)
	if err != nil {
		return c, workload.Errorf(workload.Conflict, "it does not fit the policy of now: %w", err).Hint("propose it again")
	}
	if c.Digest(v.Policy) == p.Digest {
		return c, nil
	}
	var moved []string
	for _, was := range p.Changes {
		if !slices.ContainsFunc(c.Diff, func(d config.Change) bool { return reflect.DeepEqual(d, was) }) {
			moved = append(moved, was.Key.String())
		}
	}
	if len(moved) == 0 {
		moved = append(moved, "a document of it")
	}
	return c, workload.Errorf(workload.Conflict, "%s changed since it was proposed", strings.Join(moved, ", ")).Hint("propose it again: sluice policy plan shows its effect now")
}
