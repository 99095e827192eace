// Package legacy lists the behaviours of earlier releases that an upgraded cluster keeps. Each one holds
// until an admin names it under retire in the Cluster document. A new cluster has them only by behaveAs.
package legacy

import (
	"fmt"
	"slices"
	"strings"
)

// Behaviour names something that a release did, and a new cluster does not.
type Behaviour string

// Admins write these names into documents, so they never change.
const (
	RootCheckpointDirs Behaviour = "root-checkpoint-dirs"
	CancelSignal       Behaviour = "cancel-signal"
	EagerDeadlines     Behaviour = "eager-deadlines"
	SharedSteps        Behaviour = "shared-steps"
	NoDefaultRamp      Behaviour = "no-default-ramp"
	FreeNodeMoves      Behaviour = "free-node-moves"
	OperatorFinance    Behaviour = "operator-finance"
	OrdersInEtcd       Behaviour = "orders-in-etcd"
	LenientRequests    Behaviour = "lenient-requests"
	Swagger2           Behaviour = "swagger-2"

	UnknownPlaces  Behaviour = "unknown-places"
	LenientFilters Behaviour = "lenient-filters"
	ResumeByName   Behaviour = "resume-by-name"
	FirstOfArray   Behaviour = "first-of-array"
	PlainTorchrun  Behaviour = "plain-torchrun"
	AllAttempts    Behaviour = "all-attempts"
	NoTrials       Behaviour = "no-trials"
	NoPriceHold    Behaviour = "no-price-hold"

	FreshFolders    Behaviour = "fresh-folders"
	Preview4Columns Behaviour = "preview-4-columns"

	PatientReplicas    Behaviour = "patient-replicas"
	NarrowCopies       Behaviour = "narrow-copies"
	SharedCache        Behaviour = "shared-cache"
	FromCheckpoint     Behaviour = "from-checkpoint"
	LastingCheckpoints Behaviour = "lasting-checkpoints"
	TariffDocuments    Behaviour = "tariff-documents"
	UntriedPools       Behaviour = "untried-pools"
	FixedDataShares    Behaviour = "fixed-data-shares"
	SeparateFolders    Behaviour = "separate-folders"
	CopiedEnvironments Behaviour = "copied-environments"
	ArrivalOrder       Behaviour = "arrival-order"
	NodeIncidents      Behaviour = "node-incidents"
	ScaledPrices       Behaviour = "scaled-prices"
	OpenHostedGPUs     Behaviour = "open-hosted-gpus"
	WholeRigs          Behaviour = "whole-rigs"
	ReadOnlyInputs     Behaviour = "read-only-inputs"
	RefusedLinks       Behaviour = "refused-links"

	RequiredBids        Behaviour = "required-bids"
	InternalHosting     Behaviour = "internal-hosting"
	FetchedEnvironments Behaviour = "fetched-environments"
	NewStorePrefix      Behaviour = "new-store-prefix"
	UncountedVersions   Behaviour = "uncounted-versions"
	UnixUserQueue       Behaviour = "unix-user-queue"

	PipInHome    Behaviour = "pip-in-home"
	TenantShares Behaviour = "tenant-shares"
	FreeStarts   Behaviour = "free-starts"

	UnreservedRequests Behaviour = "unreserved-requests"
	HostedTuning       Behaviour = "hosted-tuning"
)

// Everything retires all behaviours at once.
const Everything = "all"

// Entry describes a behaviour. Its sentences travel in headers, so they are ASCII without quotes.
type Entry struct {
	Name Behaviour
	// Last is the newest version of the log's commands whose release behaved this way.
	Last int
	// Text says what the cluster does, and Next what frees a user from depending on it.
	Text, Next string
}

// Entries is the whole list, in the order of the manual.
var Entries = []Entry{
	{RootCheckpointDirs, 10, "agents create a checkpoint.dir as root where the job's account may not", "let the account write that directory"},
	{CancelSignal, 10, "a cancelled job gets its checkpoint.signal instead of SIGTERM", "handle SIGTERM too"},
	{EagerDeadlines, 10, "a job with a deadline and limits.time never waits for cheaper hours", "give it priority high if it must start at once"},
	{SharedSteps, 10, "steps that name no GPUs share all of the job's GPUs", "give concurrent steps --overlap"},
	{NoDefaultRamp, 10, "a site without power.ramp starts all its miners at once", "set power.ramp"},
	{FreeNodeMoves, 10, "a node changes its site or hall by its agent's flags alone", "run sluice node move first"},
	{OperatorFinance, 10, "an operator's binding allows closing months and importing payments", "add a finance binding"},
	{OrdersInEtcd, 10, "etcd keeps the Overrides from before the raise, for the way back", "read Overrides with sluice policy get"},
	{LenientRequests, 10, "unknown parameters are ignored, and unknown sites and phases give empty lists", "correct the request"},
	{Swagger2, 10, "/api/openapi.json is Swagger 2 instead of OpenAPI 3", "read Swagger 2 from /api/swagger.json"},

	{UnknownPlaces, 11, "a command accepts a device, node or place that the fleet lacks", "check the name, or use --in-advance"},
	{LenientFilters, 11, "an unknown value in a filter gives an empty list or a total of 0", "correct the filter"},
	{ResumeByName, 11, "site resume ends only the curtailment that site curtail made", "end others with sluice policy delete"},
	{FirstOfArray, 11, "an array's id or name means one of its jobs instead of all", "write ID_INDEX for one job, and use scancel or scontrol for all"},
	{PlainTorchrun, 11, "torchrun starts one process on one node unless its flags say more", "pass --nproc-per-node and --nnodes"},
	{AllAttempts, 11, "a job uses all its attempts even if its failure would repeat", "lower limits.attempts"},
	{NoTrials, 11, "GPUs without a DeviceProfile rest instead of measuring themselves and mining", "give them a profile, or park them"},
	{NoPriceHold, 11, "mining stops as soon as a coin's price is stale", "set priceHold in the Cluster"},

	{FreshFolders, 12, "each attempt of a job begins with a fresh copy of its code", "let the job find its earlier files, as with mkdir -p"},
	{Preview4Columns, 12, "CSV tables have their columns in the order of Preview 4", "read columns by their header"},

	{PatientReplicas, 13, "a replica above its service's minimum preempts only if the gain covers the job's lost work", "let jobs save checkpoints"},
	{NarrowCopies, 13, "a copy covers only an array's first job and a job's first node", "write ID_INDEX, and name the node"},
	{SharedCache, 13, "a tenant's jobs share all of XDG_CACHE_HOME", "keep shared files in a data set or a shared directory"},
	{FromCheckpoint, 13, "checkpoint.from takes one job's checkpoint without its folder", "write ID_INDEX, and expect that job's files"},
	{LastingCheckpoints, 13, "ended jobs keep their local checkpoints when their tenant needs room", "fetch those that you need"},
	{TariffDocuments, 13, "tariff list and remove mean Tariff documents unless they have --site or --on", "use sluice policy get or delete"},
	{UntriedPools, 14, "an edit of a pool or wallet reaches all miners at once, without a trial", "expect one device to try it first"},
	{FixedDataShares, 14, "one tenant may take all room of the store on the servers", "give large tenants limits.data"},
	{SeparateFolders, 14, "each node of a job resumes with the files of its own rank alone, and --after passes on the first node's", "set gang.files"},
	{CopiedEnvironments, 14, "the copies and results of a job with a set-up hold its Python environments", "give each step its own set-up"},
	{ArrivalOrder, 14, "equal jobs start by their wait, whatever their time limits", "order jobs with after or a priority"},
	{NodeIncidents, 14, "the key of an incident of ASICs names their node, and no rack", "match such keys by their beginning"},
	{ScaledPrices, 14, "a transferPrice is scaled by the GPU's speed, and may be underbid", "give the Tenant prices for each model"},
	{OpenHostedGPUs, 14, "GPUs among a customer's machines count as the cluster's own, and take jobs", "give the Tenant prices"},
	{WholeRigs, 14, "a file with a Rig replaces its documents whole, and takes back later changes", "change single keys with sluice policy set"},
	{ReadOnlyInputs, 14, "a job cannot write in its inputs unless one of them has a path", "expect writes there to succeed"},
	{RefusedLinks, 14, "a link to a folder outside a data set, or an absolute one, fails the upload", "upload no folder with such a link"},

	{RequiredBids, 15, "your own job without a bid or a price waits, even beside idle GPUs", "hold the jobs that shall not start"},
	{InternalHosting, 15, "a transferPrice makes a Tenant internal even if it has hosting prices", "give the Tenant billing: internal or customer"},
	{FetchedEnvironments, 15, "job cp brings the Python environments of a job with a set-up", "name an environment to copy it"},
	{NewStorePrefix, 15, "a rescue or a restore in place leaves the old prefix in the store's bucket alone", "give a rehearsal --drill"},
	{UncountedVersions, 15, "older versions of data sets do not count against a tenant's half of the store", "delete those that you do not need"},
	{UnixUserQueue, 15, "squeue --me selects by your Linux user, and not by your Sluice login", "select jobs with --user"},

	{PipInHome, 16, "pip installs into the job's home instead of its image", "use pip install --user for packages that must outlast a restart"},
	{TenantShares, 16, "fair share applies between tenants, but not between the users of one tenant", "order colleagues' jobs with after or a priority"},
	{FreeStarts, 16, "a job that needs a bid may start without one while electricity costs nothing", "give the job a bid, or its Tenant a price"},
	{UnreservedRequests, 16, "the memory and CPUs that a job asks for are only limits, and are not reserved", "ask for no more than the job needs"},
	{HostedTuning, 16, "a model's tuning also applies to customers' machines", "give each machine that should keep it an entry of its own"},
}

// restored holds the version that brought a behaviour back after a release had dropped it.
var restored = map[Behaviour]int{
	FreshFolders: 14, Preview4Columns: 14,
	NarrowCopies: 15, SharedCache: 15, FromCheckpoint: 15, LastingCheckpoints: 15, TariffDocuments: 15,
	ReadOnlyInputs: 16, RefusedLinks: 16,
	UnixUserQueue: 17,
}

// Since returns the first version of the commands whose servers can keep the behaviour by its name.
func (b Behaviour) Since() int { return max(restored[b], b.entry().Last+1) }

// DroppedBy reports whether a version's release had no way to keep the behaviour.
func (b Behaviour) DroppedBy(version int) bool {
	return version < restored[b] && version > b.entry().Last
}

// Kept reports whether a cluster keeps a behaviour. from is the version of the commands from which it
// was upgraded, or 0. retired is the list of its Cluster document.
func Kept(b Behaviour, from int, retired []string) bool {
	if from == 0 || from > b.entry().Last {
		return false
	}
	return !slices.Contains(retired, string(b)) && !slices.Contains(retired, Everything)
}

func (b Behaviour) entry() Entry {
	for _, e := range Entries {
		if e.Name == b {
			return e
		}
	}
	return Entry{}
}

// Warning is the sentence for somebody who has just depended on the behaviour.
func (b Behaviour) Warning() string {
	e := b.entry()
	return fmt.Sprintf("deprecated (%s): %s; %s", e.Name, e.Text, e.Next)
}

// OnNodes are the behaviours of Preview 3 and earlier that agents carry out. A job's order lists those that hold.
var OnNodes = []Behaviour{RootCheckpointDirs, SharedSteps, PlainTorchrun}

// Variable passes them on to a batch script's keeper and steps, separated by commas.
const Variable = "SLUICE_LEGACY"

// Join returns the value of Variable.
func Join(list []Behaviour) string {
	names := make([]string, len(list))
	for i, b := range list {
		names[i] = string(b)
	}
	return strings.Join(names, ",")
}

// In reports whether a value of Variable names the behaviour.
func (b Behaviour) In(value string) bool {
	return slices.Contains(strings.Split(value, ","), string(b))
}
