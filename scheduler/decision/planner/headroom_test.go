package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestACapOfZeroIsACap(t *testing.T) {
	h := worldOfG1(t, 1, curtail("0W")).composed().headroom
	expect.Equal(t, "capped", h.capped(0), true)
	expect.Equal(t, "can power a job", h.canPower(0, 1, 300), false)
}
