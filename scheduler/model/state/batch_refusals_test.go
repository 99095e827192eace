package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestRefusalsThatDifferOnlyInTheJobShareAReason(t *testing.T) {
	why := func(id workload.JobID) error {
		return workload.FieldErrorf(workload.Denied, "value.bid", "job %d bids too much", id).Hint("sluice job show %d", id)
	}
	var refused MemberRefusals
	refused.add(0, 17, why(17))
	refused.add(2, 23, why(23))
	expect.Equal(t, "reasons", len(refused.Reasons), 1)
	for member, want := range map[int]error{-1: nil, 0: why(40), 1: nil, 2: why(40), 3: nil} {
		expect.Equal(t, fmt.Sprint("member ", member), asJSON(t, refused.Of(member, 40)), asJSON(t, want))
	}
}

func TestOnlyNewReasonsLoseTheirWordingOnceABatchHasNoRoom(t *testing.T) {
	const short = "the change of job 99 was refused"
	for name, tc := range map[string]struct{ fit, bytes int }{"many": {maxReasons, 1}, "long": {2, maxReasonBytes / 2}} {
		text := func(i int) string { return strings.Repeat(string(rune('A'+i)), tc.bytes) }
		var refused MemberRefusals
		for member, i := range append(rangeOf(tc.fit+1), 0) {
			refused.add(member, 99, workload.Errorf(workload.Denied, "%s", text(i)))
		}
		got := []string{refused.Of(tc.fit-1, 99).Error(), refused.Of(tc.fit, 99).Error(), refused.Of(tc.fit+1, 99).Error()}
		expect.Equal(t, name+": the last that fits, the next, and the first again", got, []string{text(tc.fit - 1), short, text(0)})
	}
}

func rangeOf(n int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = i
	}
	return list
}
