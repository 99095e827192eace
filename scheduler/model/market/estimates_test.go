package market

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyItsOwnSensorOrAProfileConfirmsAnASICsDraw(t *testing.T) {
	typed := &config.DeviceProfile{Modes: []config.Mode{sha256Mode(100, 3000, 0)}}
	for name, tc := range map[string]struct {
		watts                 workload.BoardWatts
		edit                  func(*Rating)
		measured, unconfirmed bool
	}{
		"its own sensor":          {3000, func(*Rating) {}, true, false},
		"only its model's":        {0, func(*Rating) {}, false, true},
		"a profile without modes": {0, func(r *Rating) { r.Profile = &config.DeviceProfile{} }, false, true},
		"a profile with a mode":   {0, func(r *Rating) { r.Profile = typed }, false, false},
		"a GPU":                   {0, func(r *Rating) { r.Device.Kind = workload.GPU }, true, false},
	} {
		r := ratedASIC("m", Reading{Hashrate: 100, Watts: tc.watts}, Reading{})
		tc.edit(&r)
		got := []bool{r.DrawMeasured(Option{Sources: Sources{WattsMeasured: true}}), r.DrawUnconfirmed(), r.DrawMeasured(Option{})}
		expect.Equal(t, name+": measured, unconfirmed, and measured without any reading", got, []bool{tc.measured, tc.unconfirmed, false})
	}
}
