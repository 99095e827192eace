package change

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestANewBoardChangesOnlyTheDocumentsOfItsPlan(t *testing.T) {
	v := hostingView(t, "full", "")
	c, text, err := ForBoard(v, &state.BoardPlan{})
	if err != nil || text != "" || c.After != v.Policy {
		t.Errorf("without edits: got %q and %v, want the policy as it is", text, err)
	}
	edits := slices.Collect(viewWith(t, acmeWith("fairShare: 2")+"\n---\n"+tunedS21("{powerCap: 2800W}")).Policy.All())
	c, text, err = ForBoard(v, &state.BoardPlan{Edits: edits})
	expect.NoError(t, err)
	expect.Equal(t, "changed documents", len(c.Diff), len(edits))
	again, err := Parse(v, "", text, nil)
	expect.NoError(t, err)
	expect.Equal(t, "the change of its text", again.Diff, c.Diff)
}
