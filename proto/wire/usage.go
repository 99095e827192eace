package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// UsageToProto converts what a job used.
func UsageToProto(u workload.Usage) *pb.Usage {
	return &pb.Usage{UserMs: int64(u.User), SystemMs: int64(u.System), Memory: u.Memory, PeakMemory: u.Peak, PeakMemorySum: u.Peaks, Nodes: int32(u.Nodes),
		GpuBusyMs: int64(u.Busy), GpuWatchedMs: int64(u.Watched), GpuPeakMemory: u.GPUMemory}
}

// UsageFromProto is the inverse of UsageToProto. Callers must bound a node's figures with Usage.Believed.
func UsageFromProto(m *pb.Usage) workload.Usage {
	return workload.Usage{User: workload.Instant(m.GetUserMs()), System: workload.Instant(m.GetSystemMs()), Memory: m.GetMemory(), Peak: m.GetPeakMemory(), Peaks: m.GetPeakMemorySum(),
		Nodes: int(m.GetNodes()), Busy: workload.Instant(m.GetGpuBusyMs()), Watched: workload.Instant(m.GetGpuWatchedMs()), GPUMemory: m.GetGpuPeakMemory()}
}

// UsedToProto converts the usage of a run that has ended. Nil stays nil.
func UsedToProto(u *workload.Usage) *pb.Usage {
	if u == nil {
		return nil
	}
	return UsageToProto(*u)
}

// UsedFromProto reads what a node says that its part of a job used in all; nil where it
// says nothing.
func UsedFromProto(m *pb.Usage) *workload.Usage {
	if m == nil {
		return nil
	}
	u := UsageFromProto(m).Clamped()
	return &u
}
