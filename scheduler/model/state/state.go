package state

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// State is the replicated state. Only Apply changes it; readers take a View.
type State struct {
	Index uint64           `json:"index"` // last applied log index
	At    workload.Instant `json:"at"`    // market clock of the log
	Wall  workload.Instant `json:"wall"`  // real clock of the log

	Policy   *config.Set `json:"policy"`
	Revision int64       `json:"revision"`
	// PolicyBatch is the newest change of the policy that was made through Sluice.
	PolicyBatch int64 `json:"policy_batch,omitempty"`
	// PolicyIndex is the log index of the newest change of the documents.
	PolicyIndex uint64 `json:"policy_index,omitempty"`
	// Orders are people's last words on Overrides, by name. Policy has them laid over the
	// store's documents.
	Orders []Order `json:"orders,omitempty"`
	// Incidents that are not over, by key.
	Incidents []Incident `json:"incidents,omitempty"`
	// Outbox is what people were told of them, and are still to be told.
	Outbox Outbox `json:"outbox,omitzero"`
	// Outages are the newest times without a leader, the earliest first.
	Outages []ClusterOutage `json:"outages,omitempty"`

	Quotes  market.Quotes                     `json:"quotes"`
	Nodes   *Table[workload.NodeID, Node]     `json:"nodes"`
	Devices *Table[workload.DeviceID, Device] `json:"devices"`
	Jobs    *Table[workload.JobID, Job]       `json:"jobs"`
	NextJob workload.JobID                    `json:"next_job"`
	// DeletedTenants holds, for each Tenant that the policy has lost, NextJob at that time. The map is
	// replaced, never edited.
	DeletedTenants map[workload.TenantName]workload.JobID `json:"deleted_tenants,omitempty"`
	// Used is each tenant's past use, which orders equal claims in the queue. The map is replaced, never edited.
	Used map[workload.TenantName]PastUse `json:"used,omitempty"`
	// UsedByUser divides Used among each tenant's users. The maps are replaced, never edited.
	UsedByUser map[workload.TenantName]map[workload.UserID]PastUse `json:"used_by_user,omitempty"`
	// Curves are the hourly prices of energy feeds, past and published; replaced, never edited.
	Curves map[string]market.Curve `json:"curves,omitempty"`
	// Readings are the steady figures of each model. The map is replaced, never edited.
	Readings map[workload.ModelName]market.Readings `json:"readings,omitempty"`
	// TrialsOver is set only in plays of the future, where no reading comes. See market.Rating.TrialsOver.
	TrialsOver bool `json:"-"`
	// Warmups are the measured times from a start to a steady rate.
	Warmups market.Warmups `json:"warmups,omitempty"`
	// Proofs say which login of each pool is known to work. The map is replaced, never edited.
	Proofs map[workload.PoolName]PoolProof `json:"proofs,omitempty"`
	// FormerListings are the accounts that the policy no longer lists, the oldest first. The list is replaced, never edited.
	FormerListings []Listing `json:"former_listings,omitempty"`
	// PowerLimits holds the highest limit, in watts, that a GPU of each model has reported.
	PowerLimits map[workload.ModelName]workload.BoardWatts `json:"power_limits,omitempty"`
	// Shadow is the record of the second policy; replaced, never edited.
	Shadow *Shadow `json:"shadow,omitempty"`
	// JobLoads is set in views only, for the sites that look ahead.
	JobLoads map[workload.SiteName]JobLoad `json:"-"`
	// Waiting lists the jobs in phase Waiting, ascending, but those that wait for
	// their group.
	Waiting []workload.JobID `json:"waiting,omitempty"`
	// Groups are the jobs that share a limit, by the first of them.
	Groups *Table[workload.JobID, Group] `json:"groups,omitempty"`
	// Services are the sets of jobs without end. The map is replaced, never edited.
	Services map[workload.ServiceID]Service `json:"services,omitempty"`
	// Lines are the gangs that wait for a ramp, by site; replaced, never edited.
	Lines map[workload.SiteName]RampQueue `json:"lines,omitempty"`
	// JobsForgotten is replaced, never edited.
	JobsForgotten map[workload.TenantName]ForgottenJobs `json:"forgotten,omitempty"`
	// Finished lists the jobs in a final phase, the earliest end first.
	Finished []workload.JobID           `json:"finished,omitempty"`
	Plan     PlanRecord                 `json:"plan"`
	Servers  map[string]ServerAnnounced `json:"servers"`
	Schema   int                        `json:"schema,omitempty"` // see Agreed
	Tokens   *Table[string, Token]      `json:"tokens"`
	Bearers  map[string]BearerIssued    `json:"bearers"`
	Secrets  map[string]Secret          `json:"secrets,omitempty"` // by Key; replaced, never edited
	// Users are keyed by their folded id. The map is replaced, never edited.
	Users map[string]User `json:"users,omitempty"`
	// Issuers are keyed by the id of the issued credential. The map is replaced, never edited.
	Issuers map[string]Issuer `json:"issuers,omitempty"`
	// Settings hold for all servers, by name. The map is replaced, never edited.
	Settings map[string]Setting `json:"settings,omitempty"`
	// Data is the record of the store.
	Data Data `json:"data,omitzero"`
	// Placed are the nodes that may register at a new place; replaced, never edited.
	Placed map[workload.NodeID]NodePlaced `json:"placed,omitempty"`
	// Clones are the machines that may not act as the node whose certificate they have; replaced, never edited.
	Clones []Clone `json:"clones,omitempty"`
	// EtcdGeneration is the index of the last EtcdFounded. It is 0 for a lone server's etcd, and for a separate one.
	EtcdGeneration uint64 `json:"etcd_generation,omitempty"`
	// RemovedServers holds the real time of each name's last removal. The map is replaced, never edited.
	RemovedServers map[string]workload.Instant `json:"removed_servers,omitempty"`
	// Founded is the version of the commands at which the cluster began; 0 before version 11.
	Founded int `json:"founded,omitempty"`
	// Upgrade is the zero value before the raise to version 12, and in a cluster that began there.
	Upgrade Upgrade `json:"upgrade,omitzero"`
	// Shut are the nodes that were shut out, and when by the real clock; Leaving those
	// that are removed once nothing of them can run.
	Shut    map[workload.NodeID]workload.Instant `json:"shut,omitempty"`
	Leaving []workload.NodeID                    `json:"leaving,omitempty"`
	// Removed are the tenants that were removed. The map is replaced, never edited.
	Removed map[workload.TenantName]Removal `json:"removed,omitempty"`
	// Revived are the restores from backups that this state went through, in order.
	Revived []Revival `json:"revived,omitempty"`
	// Unreported is the zero value unless the state was restored.
	Unreported Unreported `json:"unreported,omitzero"`
	// Requests remembers the results of a day of log time, RequestOrder their
	// age, oldest first.
	Requests     map[string]Request `json:"requests"`
	RequestOrder []string           `json:"request_order"`
	// RequestFloor is the date up to which requests were forgotten early.
	RequestFloor workload.Instant `json:"request_floor,omitempty"`

	Book *ledger.Book `json:"book"`
	// Pricing is what it takes to correct the prices of hours that are over.
	Pricing Pricing `json:"pricing,omitzero"`
	// Statements are the tenants' bills by month, as yyyymm. Maps and lists are replaced, never edited.
	Statements map[int]map[workload.TenantName]Statement `json:"statements,omitempty"`
	// Shortfalls are listed by tenant, oldest first. The host's own have the name "". They are replaced, never edited.
	Shortfalls map[workload.TenantName][]Shortfall `json:"shortfalls,omitempty"`
	// Unplugged has the UUIDs of the forgotten ASICs that their nodes may still list. It is replaced, never edited.
	Unplugged map[workload.DeviceID]string `json:"unplugged,omitempty"`
	// Boards are the replacements of control boards that are under way. The list is replaced, never edited.
	Boards []BoardChange `json:"boards,omitempty"`
	// Repairs are the completed replacements in customers' machines, oldest first. The list is replaced, never edited.
	Repairs []Repair `json:"repairs,omitempty"`
	// Closed are the months whose books are signed; Late is the last entry of the log that
	// gave an hour that was over a price.
	Closed []ClosedMonth `json:"closed,omitempty"`
	// Authority is the newest that certifies machines, where it is not the first.
	Authority Authority `json:"authority,omitzero"`
	// Closing are months that wait for another person.
	Closing []ClosedMonth `json:"closing,omitempty"`
	Late    uint64        `json:"late,omitempty"`
	// Proposals are changes of policy that wait for another person, the oldest first.
	Proposals []Proposal `json:"proposals,omitempty"`
	// Targets is how each target stands and has stood, by day.
	Targets map[string]TargetRecord `json:"targets,omitempty"`

	newestOrder uint64 // derived from Orders, see setOrders
	// documentsAtMost is derived, and never saved. It holds an upper bound of some tenants' documents, which
	// spares most commands a count. The map is replaced, never edited.
	documentsAtMost map[workload.TenantName]int64
	memo            *memo // derived, never saved; nil in a View
}

// Node is one machine.
type Node struct {
	ID       workload.NodeID   `json:"id"`
	Site     workload.SiteName `json:"site"`
	Hall     workload.HallName `json:"hall,omitempty"`
	Rack     workload.RackName `json:"rack,omitempty"`
	Boot     workload.BootID   `json:"boot"`
	Instance string            `json:"instance"`
	Version  string            `json:"version"`
	Address  string            `json:"address"`
	Sim      bool              `json:"sim,omitempty"`
	Silent   bool              `json:"silent,omitempty"` // not heard: its devices are unknown
	// ShutDown says that the silent node has announced its shutdown.
	ShutDown bool `json:"shut_down,omitempty"`
	// Fenced is the boot that a person declared over, FencedBy who did. While it
	// is still the node's own, nothing that the node says makes its devices known.
	Fenced   workload.BootID `json:"fenced,omitempty"`
	FencedBy string          `json:"fenced_by,omitempty"`
	// FencedAtRest says that no machine on the network was at work when the node was fenced.
	FencedAtRest bool   `json:"fenced_at_rest,omitempty"`
	LastSeq      uint64 `json:"last_seq"` // newest journal event taken
	// Devices lists the node's devices in order of slot, absent ones too.
	Devices []workload.DeviceID `json:"devices"`
	// Drivers is how the node's drivers fare, by the node's own account.
	Drivers []workload.DriverStatus `json:"drivers,omitempty"`
	Paces   bool                    `json:"paces,omitempty"` // it keeps power limits of jobs
	Machine workload.Machine        `json:"machine,omitzero"`
	Host    Host                    `json:"host,omitzero"`
	Agent   AgentVersion            `json:"agent,omitempty"`
	// Abilities is nil if the agent does not report them.
	Abilities *workload.MaintenanceAbilities `json:"abilities,omitempty"`
	// Drain is the order that takes it out of work; Strikes are its newest quick failures of jobs.
	Drain   *Drain   `json:"drain,omitempty"`
	Strikes []Strike `json:"strikes,omitempty"`
	// Shares is what tenants hold of its disk. Forgotten lists its largest files of jobs that the state has dropped.
	Shares    []workload.DiskShare  `json:"shares,omitempty"`
	Forgotten []ForgottenFiles      `json:"forgotten,omitempty"`
	Shortage  workload.DiskShortage `json:"shortage,omitzero"`
	// Touched is the log index of the last change to the node's orders.
	Touched uint64 `json:"touched"`
	// Registered is the log index of its last registration. It may have carried out earlier orders long before the log says so.
	Registered uint64 `json:"registered,omitempty"`
}

// Device is one device, what it does (Use) and what it is ordered to do
// (Assigned, under Epoch). The two differ while a change is under way.
type Device struct {
	workload.Device
	Node workload.NodeID   `json:"node"`
	Site workload.SiteName `json:"site"`
	Hall workload.HallName `json:"hall,omitempty"`
	Rack workload.RackName `json:"rack,omitempty"`

	Use   workload.Use        `json:"use"`
	Since workload.Instant    `json:"since"`          // market clock; of Use
	Draw  workload.BoardWatts `json:"draw,omitempty"` // watts at the board, as measured since then; 0 = nobody does
	// Hashing is what it has reported of its mining since then. It is nil until the first report.
	Hashing *Hashing `json:"hashing,omitempty"`
	// NodeWatts is its share of its node's own draw, as measured since then. It is 0 without a meter.
	NodeWatts workload.BoardWatts `json:"node_watts,omitempty"`

	Assigned   workload.Use     `json:"assigned"`
	Epoch      workload.Epoch   `json:"epoch"`
	AssignedAt workload.Instant `json:"assigned_at"` // market clock
	// Recharged is when the price of its job last changed under way, by the market clock.
	Recharged workload.Instant `json:"recharged,omitempty"`
	// Left is what it mined before it was parked; empty when it is not, or when
	// something else freed it.
	Left   workload.OptionID `json:"left,omitempty"`
	Work   Work              `json:"work"`
	Reason workload.Reason   `json:"reason"`
	Plan   uint64            `json:"plan,omitempty"` // log index of the plan that assigned it
	// Intended is empty in an order from before version 14. Readers call Intent.
	Intended Intent `json:"intent,omitempty"`

	Busy bool  `json:"busy,omitempty"` // some workload of ours runs on it
	Pid  int64 `json:"pid,omitempty"`
	// Failures counts starts that failed in a row; NotBefore is when the
	// decision may use the device for work again.
	Failures  int              `json:"failures,omitempty"`
	NotBefore workload.Instant `json:"not_before,omitempty"` // real clock
	// Leaving is the job whose attempt was told to leave the device and is not
	// yet known to have gone.
	Leaving workload.JobID `json:"leaving,omitempty"`
	// Measured is what the device has been seen to do, as far as it is better
	// known than its model's profile; ascending by algorithm, miner and cap.
	Measured []workload.Measured `json:"measured,omitempty"`
	// Readings are the device's own steady figures.
	Readings market.Readings `json:"readings,omitempty"`
	// SkipsDwell says that its order is a takeover, which no price has caused, or that its figures were dropped since,
	// or that a user has edited a price since it was parked.
	SkipsDwell bool `json:"skips_dwell,omitempty"`
	// OwnPool is the last Hashing.Own. It outlasts a sleep.
	OwnPool workload.PoolName `json:"own_pool,omitempty"`
	// Released is the log index of the last word that it was looked after.
	Released uint64 `json:"released,omitempty"`
	// Failed is the newest of the failures that Failures counts.
	Failed *Failure `json:"failed,omitempty"`
	// Avoids lists the pools and miners that fail on this device for now.
	Avoids []market.Avoid `json:"avoids,omitempty"`
	// Gaps are the spans in which no leader saw the device and on which its node has not reported,
	// oldest first.
	Gaps []Gap `json:"gaps,omitempty"`
	// Superseded is the earlier order that the device still works on.
	Superseded *Grant `json:"superseded,omitempty"`
	// StoredWatts is the highest draw of the mining orders that a fence withdrew, or that were replaced before they began.
	// Until the node reports on the present order, its stored plan may still start such a miner.
	StoredWatts int64 `json:"stored_watts,omitempty"`
	// NewBoard is set for an ASIC whose control board was replaced.
	NewBoard *NewBoard `json:"new_board,omitempty"`
	// Hosting is set if a customer owns the device.
	Hosting *Hosting `json:"hosting,omitempty"`
	// HostedSince is when an ASIC on the network entered its customer's contract, and GoneSince when it stopped answering
	// there. Both use the market clock, and need FeatureBoards.
	HostedSince workload.Instant `json:"hosted_since,omitempty"`
	GoneSince   workload.Instant `json:"gone_since,omitempty"`
	// Payees is set for an ASIC that has reported its pools.
	Payees *Payees `json:"payees,omitempty"`
	// PredatesLists marks an ASIC that was there before FeatureAccountLists, until its pools are next compared.
	PredatesLists bool `json:"predates_lists,omitempty"`
	// Rested is a hosted machine's past time in curtailments, in milliseconds. It fades from day to day.
	Rested int64 `json:"rested,omitempty"`
	// Resuming says that a hosted machine's curtailment is over, and that its node has not started it yet.
	Resuming bool `json:"resuming,omitempty"`
}

// Settled reports whether the device does what it is ordered to do.
func (d Device) Settled() bool { return d.Use == d.Assigned }

// Usable reports whether the decision may give the device work.
func (d Device) Usable() bool {
	return d.Health.Usable() && d.Foreign == "" && d.Use.Kind != workload.Unknown && d.Use.Kind != workload.Offline &&
		d.Use.Kind != workload.Foreign && d.Use.Kind != workload.Quarantined
}

// Job is one AI job with the history of its attempts.
type Job struct {
	ID        workload.JobID   `json:"id"`
	Spec      workload.Spec    `json:"spec"`
	YAML      Text             `json:"yaml,omitzero"`
	Actor     string           `json:"actor"`
	Phase     workload.Phase   `json:"phase"`
	Reason    workload.Reason  `json:"reason"`
	Submitted workload.Instant `json:"submitted"` // market clock
	// User is the id of Actor, if it differs from that name.
	User workload.UserID `json:"user,omitempty"`
	// Heir has taken over the service of a removed user's replica, and may read the replica.
	Heir workload.UserID `json:"heir,omitempty"`
	// FormerLinuxUser is what run.user meant before that user was removed.
	FormerLinuxUser *config.User `json:"former_linux_user,omitempty"`
	// Task is its place in an array. Spec lacks these variables, so that the tasks share one environment.
	Task workload.Task `json:"task,omitzero"`
	// Document is what it counts against its tenant's limit, together with the jobs that share it.
	Document Document `json:"document,omitzero"`
	// Queued is when a job that waited on others joined the queue; 0 = when it
	// was submitted.
	Queued  workload.Instant `json:"queued,omitempty"`
	Started workload.Instant `json:"started,omitempty"`
	Ended   workload.Instant `json:"ended,omitempty"`
	// Attempts are the newest AttemptsKept; Number counts on.
	Attempts []Attempt `json:"attempts,omitempty"`
	// NotBefore backs a job off after failed starts, by the real clock.
	NotBefore workload.Instant `json:"not_before,omitempty"`
	Failures  int              `json:"failures,omitempty"` // attempts that failed
	ExitCode  int              `json:"exit_code,omitempty"`
	// CheckpointNodes are the nodes that may hold its checkpoints.
	CheckpointNodes []workload.NodeID `json:"checkpoint_nodes,omitempty"`
	// EmptyOn lists the nodes that have found its checkpoint directory empty since it last ran there, ascending.
	EmptyOn []workload.NodeID `json:"empty_on,omitempty"`
	// Folder says that the job keeps its files over its attempts. FolderNodes have them, by node rank.
	Folder      bool              `json:"folder,omitempty"`
	FolderNodes []workload.NodeID `json:"folder_nodes,omitempty"`
	// Stored is what nodes have last reported of its files, in order of node.
	Stored []StoredFiles `json:"stored,omitempty"`
	// Seed says where the checkpoint of checkpoint.from lies. Origin describes it, as attempt 0.
	Seed *Seed `json:"seed,omitempty"`
	// Inherits locates the other files of checkpoint.from.
	Inherits *Inheritance `json:"inherits,omitempty"`
	// Copies is nil until the store is asked for a copy of its files.
	Copies *Copies `json:"copies,omitempty"`
	// Awaited says that another job reads its results.
	Awaited bool `json:"awaited,omitempty"`
	// Blank says that its nodes have watched all its attempts, and have seen no write to their own disks.
	Blank bool `json:"blank,omitempty"`
	// Abandoned are the nodes whose files its next attempt does without, by a person's order.
	Abandoned []workload.NodeID `json:"abandoned,omitempty"`
	// LeftOn are the nodes with a folder that the job went on without.
	LeftOn []workload.NodeID `json:"left_on,omitempty"`
	// Origin is the newest attempt with a complete checkpoint among those that Attempts has dropped.
	Origin *Attempt `json:"origin,omitempty"`
	// Gone lists the newest epochs whose checkpoints were given up as missing.
	Gone []workload.Epoch `json:"gone,omitempty"`
	// Reports is set from a restore until the job's next start.
	Reports *ReportedRuns `json:"reports,omitempty"`
	// Renewed is the last attempt before the job was requeued after its end. The time limit counts from the next.
	Renewed int `json:"renewed,omitempty"`
	// Held: a person keeps it from being started (again). HeldBy is who.
	Held   bool   `json:"held,omitempty"`
	HeldBy string `json:"held_by,omitempty"`
	// HoldRank is the lowest rank that may lift the hold.
	HoldRank Rank `json:"hold_rank,omitempty"`
	// Waived lists the keys that an operator has set beyond the limits of the job's tenant.
	Waived []string `json:"waived,omitempty"`
	// CostChanged is the log index of the last change of its tenant, bid, gang or time limit.
	CostChanged uint64 `json:"cost_changed,omitempty"`
	// SaveMs are the newest measured times that saves took, in milliseconds of
	// the real clock, the newest last.
	SaveMs []int64 `json:"save_ms,omitempty"`
	// Lost is what all attempts have lost together.
	Lost Lost `json:"lost,omitzero"`
	// Key is the secret of a batch script's keepers; it is in no answer.
	Key string `json:"key,omitempty"`
	// Reserved are the GPUs that had room for its window when it was submitted; nil once it has ended.
	Reserved []workload.DeviceID `json:"reserved,omitempty"`
	// Standing is set for a replica.
	Standing Standing `json:"standing,omitzero"`
	// Recovery is set for a replica that has failed; see State.KeptDevices.
	Recovery *Recovery `json:"recovery,omitempty"`
	// Hangs counts the replicas that hung in a row before this replica took their place. It lasts as long as Failures.
	Hangs int `json:"hangs,omitempty"`
	// NeededAgain is the log index at which a replica last ceased to be spare.
	NeededAgain uint64 `json:"needed_again,omitempty"`
	// Group is the first job of its group; 0: it has none.
	Group workload.JobID `json:"group,omitempty"`
	// Changes counts how often a person changed its spec, Since is when it was first
	// told that it waits for Reason.
	Changes int              `json:"changes,omitempty"`
	Since   workload.Instant `json:"since,omitempty"` // market clock
}

// Attempt is one run of a job; it is never reopened.
type Attempt struct {
	Number  int                   `json:"number"`
	Phase   workload.AttemptPhase `json:"phase"`
	Epoch   workload.Epoch        `json:"epoch"`
	Devices []workload.DeviceID   `json:"devices"` // in rank order
	// Freed, Up and Done mark devices, by position: ready, running, ended.
	Freed   []bool           `json:"freed"`
	Up      []bool           `json:"up"`
	Done    []bool           `json:"done"`
	Created workload.Instant `json:"created"` // market clock
	Started workload.Instant `json:"started,omitempty"`
	Ended   workload.Instant `json:"ended,omitempty"`
	// AwaitsResources says that its devices are free, but a stopping job still has the memory or CPUs that it needs.
	AwaitsResources bool `json:"awaits_resources,omitempty"`
	// Began is when it started by the real clock, Ran for how many milliseconds of
	// that it ran: a time limit counts by it, as the processes do.
	Began  workload.Instant `json:"began,omitempty"`
	Ran    workload.Instant `json:"ran,omitempty"`
	Code   int              `json:"code,omitempty"`  // the first exit code that is not 0
	Saved  bool             `json:"saved,omitempty"` // a checkpoint was acknowledged after it was told to save
	Reason workload.Reason  `json:"reason"`
	// Preempted: told to stop for a better use, so its end is no failure.
	Preempted bool `json:"preempted,omitempty"`
	// Cause is set if a round has chosen the stop; see StopCause.
	Cause StopCause `json:"cause,omitempty"`
	// Passed is 0 unless it started by its turn. It is then the highest bid x priority that the turn let it pass, or
	// its own. No bid up to that stops it. Unpriced jobs rank below 0.
	Passed workload.Rate `json:"passed,omitempty"`
	// Unpriced says that it started as the owner's own work; see config.Rules.Unpriced.
	Unpriced bool `json:"unpriced,omitempty"`
	// EndPrice is what a GPU-hour cost when it ended. It is nil while it runs, and before FeatureEndPrices.
	EndPrice *workload.Rate `json:"end_price,omitempty"`
	// Grace is how long it gets to save itself. It is fixed at the start, as its
	// shims count with it for as long as they run.
	Grace time.Duration `json:"grace,omitempty"`
	// Saves are the newest acknowledged checkpoints, one for each node that has
	// any, in the order of ranks.
	Saves []Save `json:"saves,omitempty"`
	Completion
	// Lost is what its end has cost: nil while it runs, where it succeeded, and
	// where the job told nothing.
	Lost *Lost `json:"lost,omitempty"`
	// Used is what its parts that have ended used together; nil = nobody counted.
	Used *workload.Usage `json:"used,omitempty"`
	// PeakDraw is the highest mean draw of one node's devices so far. It outlasts a stop and a power limit, which both end the measurement.
	PeakDraw workload.BoardWatts `json:"peak_draw,omitempty"`
	// Inputs stay as they were at its start.
	Inputs []workload.Input `json:"inputs,omitempty"`
	// FilesLost says why the attempt began without the job's earlier files.
	FilesLost string `json:"files_lost,omitempty"`
	// Restored says that the store's copy has replaced those files.
	Restored bool `json:"restored,omitempty"`
	// Warnings say how the attempt has run otherwise than its user may expect.
	Warnings []Warning `json:"warnings,omitempty"`
	// Outcome says how its nodes have ended.
	Outcome StopOutcome `json:"outcome,omitzero"`
	// Readiness is set for the attempt of a replica.
	Readiness Readiness `json:"readiness,omitzero"`
	// OldSecrets names the secrets of a replica that have changed since its start.
	OldSecrets []string `json:"old_secrets,omitempty"`
	// Relocation is nil until a plan asks for a successor; see State.Relocating.
	Relocation *RelocationRecord `json:"relocation,omitempty"`
	Course
}

// Current returns the newest attempt, or false when there is none.
func (j Job) Current() (Attempt, bool) {
	if len(j.Attempts) == 0 {
		return Attempt{}, false
	}
	return j.Attempts[len(j.Attempts)-1], true
}

// Completing tells whether a job has ended, by a person's word, while its processes
// may still save.
func (j Job) Completing() bool {
	a, tried := j.Current()
	return j.Phase.Final() && tried && !a.Phase.Final()
}

// PlanRecord is the last plan that applied.
type PlanRecord struct {
	ID uint64           `json:"id"` // log index
	At workload.Instant `json:"at"` // market clock
	PlanSummary
	Moves int `json:"moves"`
}

// Token is a join token as stored.
type Token struct {
	TokenIssued
	UsedBy  string `json:"used_by,omitempty"`
	UsedFor string `json:"used_for,omitempty"` // digest of the key
	// Admitted lists the machines that have used a shared token.
	Admitted []Admission `json:"admitted,omitempty"`
}

// Request is a remembered result.
type Request struct {
	Index  uint64           `json:"index"`
	Wall   workload.Instant `json:"wall"`
	Result Result           `json:"result"`
	// Content is that of the command that used the id first.
	Content string `json:"content,omitempty"`
}

const (
	// MaxLeap is how far one command may move the log's clocks.
	MaxLeap = 366 * 24 * workload.HourMillis
	// AttemptsKept is how many attempts of one job the state remembers.
	AttemptsKept = 32
	// lastInstant is the end of the year 9999.
	lastInstant = 253_402_300_799_999
	// staleCheck is how often, in market time, yields are checked for staleness
	// where no quote comes.
	staleCheck = 60_000
)

// New returns the state before any command.
func New() *State {
	return &State{
		Policy: config.NewSet(), Quotes: market.Quotes{}, Nodes: &Table[workload.NodeID, Node]{}, Devices: &Table[workload.DeviceID, Device]{},
		Jobs: &Table[workload.JobID, Job]{}, NextJob: 1, Servers: map[string]ServerAnnounced{}, Tokens: &Table[string, Token]{}, Bearers: map[string]BearerIssued{},
		Requests: map[string]Request{}, memo: newMemo(),
	}
}

// DeviceIDs lists the devices in natural order: by node, then by slot. Every
// device stands in its node's list, which is in order already, so that only the
// nodes are sorted.
func (s *State) DeviceIDs() []workload.DeviceID {
	ids := make([]workload.DeviceID, 0, s.Devices.Len())
	for _, node := range s.NodeIDs() {
		ids = append(ids, s.Nodes.Ref(node).Devices...)
	}
	return ids
}

// NodeIDs and JobIDs list ascending.
func (s *State) NodeIDs() []workload.NodeID { return slices.Sorted(s.Nodes.Keys()) }
func (s *State) JobIDs() []workload.JobID   { return slices.Sorted(s.Jobs.Keys()) }

// EnergyPrice is the price in force at a site, in micro-units per kWh.
func (s *State) EnergyPrice(site workload.SiteName) (microPerKWh int64, known bool) {
	if s.Book == nil {
		return 0, false
	}
	e := s.Book.Energy[site]
	return e.Now.MicroPerKWh, e.Now.Known
}
