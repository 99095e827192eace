package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// ConditionToProto converts a condition. The zero value becomes nil.
func ConditionToProto(c workload.Condition) *pb.Condition {
	if c.State == "" {
		return nil
	}
	return &pb.Condition{State: string(c.State), Text: c.Text, Next: c.Next}
}

// ConditionFromProto converts a condition. The text is the field that stands beside it,
// which is all that an older server sends.
func ConditionFromProto(m *pb.Condition, text string) workload.Condition {
	if m == nil {
		return releasedCondition(text)
	}
	return workload.Condition{State: workload.ConditionState(m.GetState()), Text: m.GetText(), Next: m.GetNext()}
}
