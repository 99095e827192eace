package conflict

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAHostedMachineMinesButForNoCoinsShare(t *testing.T) {
	g := deviceGroup{can: targetspec.Device{Hosted: true}}
	expect.Equal(t, "mining, a coin, jobs", []bool{g.mayHave(targetspec.Mining), g.mayHave("coin/KAS"), g.mayHave(targetspec.Training)},
		[]bool{true, false, false})
}
