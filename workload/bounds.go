package workload

// These bounds of what tenants share have no key. Those with a key are in config.TenantLimits.
// The manual's table must list both kinds (TestEveryBoundIsInTheManual).
const (
	// MaxRoundJobs is how many waiting jobs one round considers. Tenants take turns at them.
	MaxRoundJobs = 1_000
	// MaxRoundHolds is how many waiting gangs hold devices at a time. Tenants take turns at them.
	MaxRoundHolds = 8
	// MaxEndedJobs is about how many ended jobs the servers remember.
	MaxEndedJobs = 10_000
	// MaxEndedRuns is how many ended runs a node keeps. Each request for a log searches them.
	MaxEndedRuns = 50_000
	// MaxSignals is how many signals to a tenant's jobs a node sends at once. Further ones wait.
	MaxSignals = 16
	// MaxCodeBytes bounds one person's code snapshots on a server, and MaxCodeArchives their number.
	MaxCodeBytes    = 2 << 30
	MaxCodeArchives = 2_000
	// MaxProcesses bounds a job's processes and threads on a node. It is far above what data loaders
	// and compilers start, and far below what fills a machine's table.
	MaxProcesses = 1 << 15
)

// DiskLimit bounds what a tenant's jobs hold together on the disk of a node's data directory.
// With the zero value, a node ends no job for its files.
type DiskLimit struct {
	// Bytes is the tenant's limit. If it is 0, Part is the limit, as a share of the whole disk.
	Bytes int64 `json:"bytes,omitempty"`
	Part  PPM   `json:"part,omitempty"`
	// KeepReserve lets the node end a job of the tenant that holds most, when the disk is nearly full.
	KeepReserve bool `json:"keep_reserve,omitempty"`
}

// On returns the limit in bytes on a disk of the given size, or 0 if there is none.
func (l DiskLimit) On(size int64) int64 {
	if l.Bytes > 0 {
		return l.Bytes
	}
	return l.Part.Of(size, Down)
}

// CauseDisk is the cause that a node reports for a job that has passed its DiskLimit.
const CauseDisk = "disk"

// CodeDiskFull says that a job used more of its node's disk than its tenant may.
const CodeDiskFull Code = "DISK_FULL"
