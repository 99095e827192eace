package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// maxProbes bounds how many results the leader keeps of one node.
const maxProbes = 256

// ProbesToProto converts the results of a node's probes.
func ProbesToProto(results []workload.ProbeResult) *pb.Probes {
	m := &pb.Probes{}
	for _, r := range results {
		m.Results = append(m.Results, &pb.ProbeResult{Pool: string(r.Pool), Miner: r.Miner, Error: workload.OneLine(r.Error, workload.MaxLastOutput),
			Login: r.Login, Answer: string(r.Answer), Shares: int32(r.Shares)})
	}
	return m
}

// ProbesFromProto converts the results of a node's probes.
func ProbesFromProto(m *pb.Probes) []workload.ProbeResult {
	var results []workload.ProbeResult
	for _, r := range m.GetResults()[:min(len(m.GetResults()), maxProbes)] {
		results = append(results, workload.ProbeResult{Pool: workload.PoolName(clip(r.GetPool())), Miner: clip(r.GetMiner()),
			Error: workload.OneLine(r.GetError(), workload.MaxLastOutput),
			Login: clip(r.GetLogin()), Answer: workload.LoginAnswer(clip(r.GetAnswer())), Shares: workload.ShareStage(r.GetShares())})
	}
	return results
}
