package workload

import (
	"fmt"
	"strings"
	"testing"
)

func TestAPowerLimitNeedsAGPUThatTakesIt(t *testing.T) {
	ranged := Device{Kind: GPU, PowerRange: PowerRange{Min: 100, Max: 350}}
	for _, c := range []struct {
		device  Device
		watts   int64
		refusal string
	}{
		{ranged, 350, ""},
		{ranged, 351, "which takes caps from 100 W to 350 W"},
		{Device{Kind: ASIC}, 300, "is not a GPU"},
		{Device{Kind: GPU, PowerRange: PowerRange{Fixed: true}}, 300, "takes no power limit"},
		{Device{Kind: GPU}, maxGPUWatts, ""},
		{Device{Kind: GPU}, maxGPUWatts + 1, "more than any GPU draws"},
	} {
		err := c.device.CheckPowerLimit(c.watts)
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%d W for a %s with %+v: got %v, want the refusal %q", c.watts, c.device.Kind, c.device.PowerRange, err, c.refusal)
		}
	}
}
