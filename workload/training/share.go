package training

import (
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/workload"
)

// addShare tells a job on a share of a GPU its limit. JAX and TensorFlow take most of a card when
// they start, unless they are told not to.
func addShare(env map[string]string, order workload.TrainOrder, local Local) {
	for _, d := range local.Devices {
		if _, shares := workload.CardOf(d.UUID); shares == 1 || !slices.Contains(order.Devices, d.ID) {
			continue
		}
		env["SLUICE_GPU_MEMORY"] = strconv.FormatInt(d.Memory, 10)
		for _, v := range [][2]string{{"XLA_PYTHON_CLIENT_PREALLOCATE", "false"}, {"TF_FORCE_GPU_ALLOW_GROWTH", "true"}} {
			if _, own := env[v[0]]; !own {
				env[v[0]] = v[1]
			}
		}
	}
}
