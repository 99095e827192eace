package mining

import (
	"cmp"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Steers reports whether an order runs `sluice agent steer`, by whatever path: the device mines
// by itself, and the process only holds it to its settings.
func Steers(order workload.MineOrder) bool {
	return len(order.Command) > 2 && order.Command[1] == "agent" && order.Command[2] == "steer"
}

// withAllPools repeats the option --pool of an expanded command line for each endpoint. An ASIC
// fails over by itself, also while no agent is there.
func withAllPools(argv []string, order workload.MineOrder, local Local) ([]string, error) {
	var out []string
	for i, arg := range order.Command {
		apart := i > 0 && order.Command[i-1] == "--pool"
		if !strings.Contains(arg, "{pool.") || (!apart && !strings.HasPrefix(arg, "--pool=")) {
			out = append(out, argv[i])
			continue
		}
		for n := range order.Endpoints {
			at := local
			at.Endpoint = max(local.Endpoint, 0) + n
			values, err := valuesOf(order, at)
			if err != nil {
				return nil, err
			}
			values["pool.endpoints"] = values["pool.endpoint"]
			one, err := expand(arg, values)
			if err != nil {
				return nil, err
			}
			if apart && n > 0 {
				out = append(out, "--pool")
			}
			out = append(out, one)
		}
	}
	return out, nil
}

// notKnown stands for a place or an address that a device does not have.
const notKnown = "none"

// word makes a part of a worker's name. Pools take letters, digits, - and _; an x joins what
// anything else divides, as miners write 10x0x3x17.
func word(text string) string {
	parts := strings.FieldsFunc(text, func(c rune) bool {
		return c != '-' && c != '_' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
	})
	return cmp.Or(strings.Join(parts, "x"), notKnown)
}
