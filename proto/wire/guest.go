package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// GuestToProto converts a node's report of its guest.
func GuestToProto(r workload.GuestReport) *pb.GuestReport {
	m := &pb.GuestReport{Guest: string(r.Guest), Error: r.Error, Running: r.Running, Free: int32(r.Free), Open: r.Open, Occupied: r.Occupied}
	for _, w := range r.Waiting {
		m.Waiting = append(m.Waiting, &pb.GuestRequest{Id: w.ID, Gpus: int32(w.GPUs), Nodes: int32(min(w.Nodes, workload.MaxReplicas))})
	}
	return m
}

// GuestFromProto is the inverse of GuestToProto. It bounds what a node may claim.
func GuestFromProto(m *pb.GuestReport) workload.GuestReport {
	running, waiting := m.GetRunning(), m.GetWaiting()
	r := workload.GuestReport{Guest: workload.Guest(m.GetGuest()), Error: workload.OneLine(m.GetError(), 400), Free: max(int(m.GetFree()), 0),
		Running: running[:min(len(running), workload.MaxGuestRequests)], Open: m.GetOpen(), Occupied: m.GetOccupied()}
	for _, w := range waiting[:min(len(waiting), workload.MaxGuestRequests)] {
		r.Waiting = append(r.Waiting, workload.GuestRequest{ID: w.GetId(), GPUs: max(int(w.GetGpus()), 0), Nodes: min(max(int(w.GetNodes()), 1), workload.MaxReplicas)})
	}
	return r
}
