package workload

// These bounds of what tenants share have no key. Those with a key are in config.TenantLimits.
// The manual's table must list both kinds (TestEveryBoundIsInTheManual).
const (
	// MaxRoundJobs is how many waiting jobs one round considers.
	MaxRoundJobs = 1_000
	// MaxRoundHolds is how many waiting gangs hold devices at a time.
	MaxRoundHolds = 8
	// MaxEndedJobs is about how many ended jobs the servers remember, unless the Cluster's keepJobs says otherwise.
	MaxEndedJobs = 10_000
	// MaxEndedRuns is how many ended runs a node keeps. Each request for a log searches them.
	MaxEndedRuns = 50_000
	// MaxSignals is how many of a tenant's signals a node sends at once. Further ones wait.
	MaxSignals = 16
	// MaxCodeGiB bounds the size of one person's code snapshots on a server, and MaxCodeArchives their number.
	MaxCodeGiB      = 2
	MaxCodeArchives = 2_000
	// MaxProcesses bounds a job's processes and threads on a node. It is far above what data loaders
	// and compilers start, and far below what fills a machine's table.
	MaxProcesses = 32_768
)
