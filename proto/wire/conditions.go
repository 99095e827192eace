package wire

import (
	"slices"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// These bound what one device's conditions add to the log. A message is in bytes.
const maxConditions, maxConditionMessage = 64, 1000

func conditionsToProto(list workload.Conditions) (out []*pb.DeviceCondition) {
	for _, c := range list {
		out = append(out, &pb.DeviceCondition{Code: c.Code, Message: c.Message, Health: string(c.Health), SinceMs: int64(c.Since), PoolUser: c.PoolUser})
	}
	return out
}

// conditionsFromProto gives a condition whose effect this server does not know the effect of its code.
func conditionsFromProto(list []*pb.DeviceCondition) workload.Conditions {
	known := []workload.Health{workload.Healthy, workload.Degraded, workload.OnProbation, workload.Failing, workload.InQuarantine}
	var all []workload.DeviceCondition
	for _, m := range list[:min(len(list), maxConditions)] {
		c := workload.NewCondition(clip(m.GetCode()), workload.OneLine(m.GetMessage(), maxConditionMessage))
		c.Since = workload.Instant(max(m.GetSinceMs(), 0))
		c.PoolUser = workload.OneLine(m.GetPoolUser(), maxConditionMessage)
		if health := workload.Health(m.GetHealth()); slices.Contains(known, health) {
			c.Health = health
		}
		all = append(all, c)
	}
	return workload.Conditions(nil).With(all...)
}
