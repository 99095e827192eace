package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARewriteReplacesItsTreesInEveryCopyAndLeavesEarlierViews(t *testing.T) {
	g := newEndedGang(t)
	j := g.Jobs.At(1)
	j.Copies = new(*j.Copies)
	j.Copies.Quiet = j.Copies.Safe
	j.Copies.Unpaired = j.Copies.Safe
	parts := j.Copies.Safe[workload.CopyFolder].Parts
	parts[1].Tree.Content = "of node b"
	g.putJob(j)
	contents := func(copies *Copies) (all []string) {
		for _, c := range copies.All() {
			all = append(all, c.Parts[0].Tree.Content+", "+c.Parts[1].Tree.Content)
		}
		return all
	}
	expect.NoError(t, changeData(g.State, DataChanged{Rewrite: 1}))
	rewrite, _ := g.RewriteOf(&j)
	expect.Equal(t, "the rewrite's attempt", rewrite.Copy.Attempt, 1)
	done := CopiesRewritten{TreeID: rewrite.TreeID, Trees: []RewrittenTree{{Old: parts[0].Tree, New: treeOf(rewrite, "after")}}}
	stale := done
	stale.Upload--
	expect.Equal(t, "an earlier rewrite's end", workload.KindOf(changeData(g.State, DataChanged{Rewritten: &stale})), workload.Conflict)

	expect.NoError(t, changeData(g.State, DataChanged{Rewritten: &done}))
	expect.Equal(t, "the three copies", contents(g.Jobs.Ref(1).Copies), slices.Repeat([]string{"after, of node b"}, 3))
	expect.Equal(t, "those of the earlier view", contents(j.Copies), slices.Repeat([]string{"before, of node b"}, 3))
	_, open := g.RewriteOf(&j)
	expect.Equal(t, "the rewrite is open", open, false)
	expect.Equal(t, "the copies of a job without any", contents(nil), nil)
}

func TestOnlyAStoppedJobWithFilesInTheStoreNeedsARewrite(t *testing.T) {
	withoutCopies := func(g endedGang) {
		j := g.Jobs.At(1)
		j.Copies = nil
		g.putJob(j)
	}
	for name, c := range map[string]struct {
		change func(endedGang)
		want   bool
	}{
		"with a copy":        {func(endedGang) {}, true},
		"without one":        {withoutCopies, false},
		"with one under way": {func(g endedGang) { withoutCopies(g); g.openCopy() }, true},
		"still running":      {func(g endedGang) { g.Jobs.Ref(1).Attempts[0].Phase = workload.Running }, false},
		"forgotten":          {func(g endedGang) { g.Jobs.Delete(1) }, false},
		"in an old cluster":  {func(g endedGang) { g.Schema = Version15 }, false},
	} {
		g := newEndedGang(t)
		c.change(g)
		expect.Equal(t, name, g.NeedsRewrite(1), c.want)
	}
}
