package workload

import (
	"fmt"
	"time"
)

// DiskGrace is how long a node keeps the files of a job that has stopped at a disk limit, whatever the tenant holds.
const DiskGrace = 72 * time.Hour

// FilesOrder tells a node which jobs' files it may not remove.
type FilesOrder struct {
	// Open lists the jobs whose files on this node an open job needs, ascending.
	Open []JobID `json:"open,omitempty"`
	// Stopped lists the jobs that have failed at a disk limit, ascending. Their files stay for DiskGrace.
	Stopped []JobID `json:"stopped,omitempty"`
	// Limits covers the tenants that have files here, also while none of their jobs runs.
	Limits map[TenantName]DiskLimit `json:"limits,omitempty"`
	// KeepCheckpoints keeps the last checkpoints of ended jobs even when their tenant needs room.
	KeepCheckpoints bool `json:"keep_checkpoints,omitempty"`
}

// FilesReport is a node's count of the files on its disk.
type FilesReport struct {
	Jobs []JobFiles `json:"jobs,omitempty"`
	// Complete says that the node has no other jobs' files, and that the fields below are set.
	Complete bool         `json:"complete,omitempty"`
	Shares   []DiskShare  `json:"shares,omitempty"`
	Shortage DiskShortage `json:"shortage,omitzero"`
}

// DiskShortage says how a node's disk lacks room. It is zero if it does not.
type DiskShortage struct {
	Disk
	Pressure bool `json:"pressure,omitempty"`
	// FetchNeeds is the free room for which the fetch of an input waits, or 0.
	FetchNeeds int64 `json:"fetch_needs,omitempty"`
}

// SameNeeds compares two shortages without their free room, which changes all the time.
func (s DiskShortage) SameNeeds(other DiskShortage) bool {
	return s.Pressure == other.Pressure && s.FetchNeeds == other.FetchNeeds
}

// JobFiles is the size of a job's folder and local checkpoints on one node.
type JobFiles struct {
	Job    JobID      `json:"job"`
	Tenant TenantName `json:"tenant"`
	Bytes  int64      `json:"bytes"` // Bytes is 0 only if nothing is left.
	// Removal says what was last removed, and why.
	Removal string `json:"removal,omitempty"`
}

// DiskShare is what a tenant holds of one node's disk, in bytes.
type DiskShare struct {
	Tenant TenantName `json:"tenant"`
	Bytes  int64      `json:"bytes"`
	Needed int64      `json:"needed,omitempty"` // Needed is the part that the node may not remove.
	Cache  int64      `json:"cache,omitempty"`
	Limit  int64      `json:"limit,omitempty"` // Limit is 0 if there is none.
	Full   bool       `json:"full,omitempty"`  // Full closes the node to the tenant's queued jobs.
	// Inputs is the tenant's cache of inputs, which Bytes leaves out. It may take Limit once more.
	Inputs int64 `json:"inputs,omitempty" since:"15"`
}

// DiskWarningLevel returns the bytes from which the owners of jobs are warned: 80 % of a limit.
func DiskWarningLevel(limit int64) int64 { return limit - limit/5 }

// NearLimit reports whether the tenant's jobs are about to be stopped.
func (s DiskShare) NearLimit() bool {
	return s.Full || (s.Limit > 0 && s.Needed >= DiskWarningLevel(s.Limit))
}

// Describe says in a clause how little room the tenant has on a node.
func (s DiskShare) Describe(node NodeID) string {
	if s.Full && (s.Limit == 0 || s.Needed < s.Limit) {
		return fmt.Sprintf("the disk of node %s is nearly full, and tenant %s holds %s of it", node, s.Tenant, FormatBytes(s.Bytes))
	}
	return fmt.Sprintf("tenant %s holds %s on node %s, and may hold %s", s.Tenant, FormatBytes(s.Needed), node, FormatBytes(s.Limit))
}
