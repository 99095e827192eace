package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// QuitToProto converts what a node says of mining that failed. Nil stays nil.
func QuitToProto(q *workload.Quit) *pb.Quit {
	if q == nil {
		return nil
	}
	return &pb.Quit{Miner: q.Miner, Said: q.Said, Refused: string(q.Refused), RanMs: int64(q.Ran), WaitMs: int64(q.Wait)}
}

// QuitFromProto converts what a node says of mining that failed. Its words are bounded
// and cleaned here once more, as they go into the log of the cluster.
func QuitFromProto(m *pb.Quit) *workload.Quit {
	if m == nil {
		return nil
	}
	q := &workload.Quit{Miner: workload.OneLine(m.GetMiner(), 64), Said: workload.OneLine(m.GetSaid(), workload.MaxLastOutput),
		Ran: workload.Instant(max(m.GetRanMs(), 0)), Wait: workload.Instant(max(m.GetWaitMs(), 0))}
	switch r := workload.Refusal(m.GetRefused()); r {
	case "", workload.LoginRefused:
		q.Refused = r
	default:
		q.Refused = workload.OrderRefused
	}
	return q
}
