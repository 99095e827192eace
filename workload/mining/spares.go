package mining

import (
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// TakesSpares reports whether the agent's own program steers the machine. A pinned program may be too old for spares.
func TakesSpares(order workload.MineOrder) bool {
	return ControlsDevice(order) && order.Command[0] == "sluice" && order.SHA256 == ""
}

// spareArgs returns the flags of `sluice agent steer` for an order's spare pools. Each pool gets the worker and the
// password that it would get as the ordered pool.
func spareArgs(order workload.MineOrder, local Local) ([]string, error) {
	var args []string
	local.Endpoint = 0
	for _, spare := range order.Spares {
		argv, err := Command(order.At(spare), local)
		if err != nil {
			return nil, err
		}
		worker, password := lastValue(argv, "--worker", ""), lastValue(argv, "--password", DefaultPassword)
		for _, pool := range FlagValues(argv, "--pool") {
			args = append(args, "--spare-pool="+pool, "--spare-worker="+worker, "--spare-password="+password)
		}
	}
	return args, nil
}

// FlagValues returns the values of a flag in a command line, written apart or with "=".
func FlagValues(argv []string, flag string) []string {
	var values []string
	for i, arg := range argv {
		if value, joined := strings.CutPrefix(arg, flag+"="); joined {
			values = append(values, value)
		} else if i > 0 && argv[i-1] == flag {
			values = append(values, arg)
		}
	}
	return values
}

func lastValue(argv []string, flag, fallback string) string {
	values := FlagValues(argv, flag)
	if len(values) == 0 {
		return fallback
	}
	return values[len(values)-1]
}
