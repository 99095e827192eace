package doctor

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAFailingCopyIsAFault(t *testing.T) {
	for want, h := range map[string]*sluicev1.Holding{
		"is still copying trends, 0 faults":       {Kind: "trends", Lacking: 1},
		"cannot copy code: no room, 1 faults":     {Kind: "code", Lacking: 1, Trouble: "no room"},
		"lacks data that no server has, 0 faults": {Kind: "data", Nowhere: 1},
	} {
		c := Checkup{&sluicev1.Checkup{}}
		c.checkHoldings(&sluicev1.Member{Id: "s1", Holdings: []*sluicev1.Holding{h}})
		expect.Equal(t, h.Kind, fmt.Sprintf("%s, %d faults", c.Findings[0].Text, len(Faults(c.Checkup, nil))), want)
	}
}
