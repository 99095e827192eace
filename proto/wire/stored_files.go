package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// These values of JobFiles.action list and delete.
const (
	ListFiles         = "list"
	ListCheckpoints   = "list-checkpoints"
	DeleteFiles       = "delete"
	DeleteCheckpoints = "delete-checkpoints"
	DeleteAll         = "delete-all"
)

// DiskShareToProto converts a tenant's share of a node's disk.
func DiskShareToProto(s workload.DiskShare) *pb.DiskShare {
	return &pb.DiskShare{Tenant: string(s.Tenant), Bytes: s.Bytes, NeededBytes: s.Needed, CacheBytes: s.Cache, LimitBytes: s.Limit, Full: s.Full,
		InputsBytes: s.Inputs}
}

// FilesReportToProto converts a node's count of its files.
func FilesReportToProto(r workload.FilesReport) *pb.FilesReport {
	m := &pb.FilesReport{Complete: r.Complete}
	if s := r.Shortage; s.Size > 0 {
		m.Shortage = &pb.DiskShortage{SizeBytes: s.Size, FreeBytes: s.Free, WithheldBytes: s.Withheld, Pressure: s.Pressure, FetchNeedsBytes: s.FetchNeeds}
	}
	for _, f := range r.Jobs {
		m.Jobs = append(m.Jobs, &pb.StoredFiles{Job: f.Job.String(), Tenant: string(f.Tenant), Bytes: f.Bytes, Removal: f.Removal})
	}
	for _, s := range r.Shares {
		m.Shares = append(m.Shares, DiskShareToProto(s))
	}
	return m
}

// FilesReportFromProto drops the entries that name no job or tenant.
func FilesReportFromProto(m *pb.FilesReport) workload.FilesReport {
	r := workload.FilesReport{Complete: m.GetComplete()}
	if s := m.GetShortage(); s != nil {
		disk := workload.Disk{Size: s.SizeBytes, Free: s.FreeBytes, Withheld: s.WithheldBytes}
		r.Shortage = workload.DiskShortage{Disk: disk, Pressure: s.Pressure, FetchNeeds: s.FetchNeedsBytes}
	}
	for _, f := range m.GetJobs() {
		if id, err := workload.ParseJobID(f.Job); err == nil && workload.ValidName(f.Tenant) {
			r.Jobs = append(r.Jobs, workload.JobFiles{Job: id, Tenant: workload.TenantName(f.Tenant), Bytes: max(f.Bytes, 0), Removal: f.Removal})
		}
	}
	for _, s := range m.GetShares() {
		if workload.ValidName(s.Tenant) {
			r.Shares = append(r.Shares, workload.DiskShare{Tenant: workload.TenantName(s.Tenant), Bytes: s.Bytes, Needed: s.NeededBytes,
				Cache: s.CacheBytes, Limit: s.LimitBytes, Full: s.Full, Inputs: s.InputsBytes})
		}
	}
	return r
}
