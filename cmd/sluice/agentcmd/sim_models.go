package agentcmd

import (
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/sim"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/workload"
)

// KnownModels are the models that can be simulated by name.
var KnownModels = map[string]sim.Model{
	"RTX 3080": {Name: "RTX 3080", Kind: workload.GPU, Memory: 10 << 30, Idle: 22},
	"RTX 3070": {Name: "RTX 3070", Kind: workload.GPU, Memory: 8 << 30, Idle: 15},
	"V100":     {Name: "V100", Kind: workload.GPU, Memory: 16 << 30, Idle: 30},
	"S19j Pro": {Name: "S19j Pro", Kind: workload.ASIC, Idle: 20},
}

// parseSimulatedModels parses values of --sim, such as "4xRTX 3080", into models of simulated devices.
func parseSimulatedModels(specs []string) ([]sim.Model, error) {
	var out []sim.Model
	for _, s := range specs {
		count, name, ok := strings.Cut(s, "x")
		n, err := strconv.Atoi(count)
		m, known := KnownModels[name]
		if !ok || err != nil || n < 1 || n > 512 || !known {
			return nil, cli.Usagef("invalid --sim %q: must be COUNTxMODEL, where MODEL is one of RTX 3080, RTX 3070, V100, S19j Pro", s)
		}
		m.Count = n
		out = append(out, m)
	}
	return out, nil
}
