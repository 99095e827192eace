package workload

// wording holds the sentences of one reason code. A sentence fits a reason that has all the
// figures which it names, and no figure is told twice.
//
//	{needs}        is the figure "needs", with its unit.
//	{needs|GPU}    is that figure in one of the styles of reason_sentence.go.
//	{cap of *}     is any figure of such a name; {cap of *|*} is what the star stands for.
//	{of=1}         prints nothing, and fits only if the figure has this value; {of=*} takes any.
type wording struct {
	// lead holds the opening, with the most specific first. The first that fits is used. The
	// last names no figure, so that one always fits.
	lead []string
	// more holds what may follow. Each one that fits is used.
	more []string
}

// These sentences follow the codes that keep a job on its devices. A customer's reason lacks the gain.
const (
	keepsRunningAtALoss = "Job {job} keeps running, though another use would earn {gain} more."
	keepsRunning        = "Job {job} keeps running."
)

// words has the wording of every reason code.
var words = map[Code]wording{
	CodePrice: {lead: []string{
		"Mining {net|earns}. The next best use, {next|use}, would {next nets|earn}.",
		"This use would earn {nets less by} less.",
		"It has no bid, and its tenant has no price.{bids per GPU=*}{no price=1}",
		"Its bid of {bids per GPU|bid} is too low.",
		"No other use earns more.",
	}},
	CodeStable: {
		lead: []string{
			"{better|use} would earn {gain} more, but the switch costs {switch costs}.",
			"Job {job} keeps running. Another use would earn {gain} more, too little to pay back the {stopping costs} of a stop within {horizon}.",
			"A switch would earn {gain} more, but it costs {switch costs}.",
			"Job {job} keeps running, because a stop would not pay back in time.",
			"A switch would not pay back in time.",
		},
		more: []string{"That takes {pays back in} to earn back, and Sluice looks only {horizon} ahead."},
	},
	CodeHeld: {
		lead: []string{"Sluice keeps its plan, because a new one would earn hardly more."},
		more: []string{"The best possible plan would earn at most {gap} more.", keepsRunningAtALoss, keepsRunning},
	},
	CodeDwell: {lead: []string{
		"It needs {needs|GPU}, but those that fit changed their use less than {dwell} ago.",
		"The device changed its use less than {dwell} ago.",
		"The device keeps its use while Sluice lacks {missing|the}.",
		"Job {job} started too recently to be stopped.",
		"The last change of use is too recent.",
	}},
	CodeTarget: {
		lead: []string{"Target {target} requires this.", "The rule {rule} requires this.", "A target requires this."},
		more: []string{"{instead of|use} would earn {gives up} more.", keepsRunningAtALoss, keepsRunning},
	},
	CodeCap: {
		lead: []string{
			"Power in {cap of *|*} is curtailed to {cap of *} by {lowered by}.",
			"Power in {zone} is curtailed to {may draw} by {lowered by}.",
			"Power in {zone} is curtailed by {lowered by}.",
			"Power is curtailed by {lowered by}.",
			"Power in {cap of *|*} is capped at {cap of *}.",
			"Power in {zone} is capped at {may draw}.",
			"Power in {zone} is at its cap.",
			"A power cap leaves no room.",
		},
		more: []string{
			"That lasts from {lowered since} until {until}.",
			"That began at {lowered since}.",
			"That applies from {from}, and jobs must have saved by then.",
			"That lasts until {until}.",
			"The job needs {needs}, but only {left for it} are free.{would fit=0}",
			"The job needs {needs}, but only {left for it} are free, enough for {would fit|GPU}.",
			"The job needs {needs} there.",
			"Sluice keeps {kept free for estimated draw} free, because the power draw of some machines is estimated.",
			"Sluice keeps {kept free for miners that may not obey} free for miners that may not obey.",
			"Sluice keeps {kept for hosted machines} for customers' machines.",
		},
	},
	CodeOffer: {lead: []string{
		"Offer {offer} pays {pays to leave it} for leaving this power unused, while {best|use} would earn only {would net more} with it.",
		"Offer {offer} pays {pays to leave it} for leaving this power unused.",
		"Offer {offer} pays more for leaving this power unused.",
		"An offer pays more for leaving this power unused.",
	}},
	CodePeak: {lead: []string{
		"A draw above the peak of {highest draw so far} would cost {each kWh above costs} extra until {until}.",
		"Until {until}, a new peak draw would cost more than it earns.",
		"A new peak draw would cost more than it earns.",
	}},
	CodeEnergyQuota: {
		lead: []string{"The site's energy quota earns more in other hours."},
		more: []string{
			"Its last {kWh left} kWh must last until {until}, so a use must earn {each kWh has to earn}.",
			"Its last {kWh left} kWh must last until {until}.",
		},
	},
	CodeFloor: {lead: []string{
		"Calendar {calendar} requires a minimum power of {at least}.",
		"A calendar requires a minimum power.",
	}},
	CodeBan: {lead: []string{
		"Calendar {calendar} forbids this site {forbids} now.",
		"Calendar {calendar} forbids mining here now.",
		"A calendar forbids mining here now.",
	}},
	CodeOverride: {lead: []string{
		"A person set override {override}: {because}.",
		"A person set override {override}.",
		"A person set an override.",
	}},
	CodeUnprofit: {lead: []string{
		"Power is too expensive: {best|use} would {would net|earn}. Parked, the device {parked nets|earns}.",
		"Power is too expensive: mining would lose {loses} more than parking.",
		"Power costs more than the {contract stops above} that its owner's contract allows.",
		"Power is too expensive for any use.",
	}},
	CodeNoPrice: {lead: []string{
		"Sluice lacks {missing|the}.",
		"The price of {coin} is missing or stale.",
		"A price is missing or stale.",
	}},
	CodeNoProfile: {
		lead: []string{
			"Model {model} needs a device profile that states {missing}.",
			"Model {model} has no device profile.",
			"The policy lacks {missing}.",
			"Its model has no device profile.",
		},
		more: []string{"Write {needs}.", "The profile {similar} has a similar name."},
	},
	CodeMeasuring: {lead: []string{
		"Sluice is measuring its hashrate and power with miner {miner} on {algorithm}.",
		"Sluice is measuring its hashrate and power.",
	}},

	CodeJob: {lead: []string{
		"The job is your own work, which goes before mining and parking.{unpriced=1}{energy=*}{pays=*}{devices=*}",
		"The job is your own work, which goes before mining and parking.{unpriced=1}{pays=*}{devices=*}",
		"Job {job} is your own work, which goes before mining and parking.{unpriced=1}{gain=*}",
		"Job {job} keeps running, because its tenant's guarantee covers it.{protected by=guarantee}",
		"Job {job} keeps running, because it has reserved its GPUs.{protected by=reservation}",
		"Job {job} keeps running, because its `limits` protect it from preemption.{protected by=limits}",
		"The job pays {pays} for its GPU, whose power costs {energy}.{devices=1}",
		"The job pays {pays} for each of {devices|GPU}. Power costs {energy} each.",
		"The job pays {pays} for its GPU.{devices=1}",
		"The job pays {pays} for each of {devices|GPU}.",
		"The job starts on other devices, such as {placed on}.",
		"A job earns the most here.",
	}, more: []string{keepsRunningAtALoss, keepsRunning}},
	CodeFreed: {lead: []string{"Job {job} ended.", "Its job ended."}},
	CodeNew:   {lead: []string{"It waits for the next decision."}},
	CodePreempted: {lead: []string{
		"Job {for job} preempted it.",
		"It was preempted, because power in {zone} is curtailed to {may draw} by {lowered by}.",
		"It was preempted, because power in {zone} is capped at {may draw}.",
		"It was preempted to keep to {rule}.",
		"It was preempted, because another use earns more than its bid of {bid|bid}.",
		"It was preempted.",
	}},
	CodeNoFit: {
		lead: []string{
			"It needs {needs|GPU}, and the agent on {old agents} is too old to run it.",
			"It needs {needs|GPU} on a node that is lent to {guest}, and {nodes that can be lent|node} can be lent.",
			"It needs {needs|GPU}, and none that fits is free.{best place has=0}",
			"It needs {needs|GPU}, and the best place has only {best place has} free.",
			"It needs {needs|GPU}, and no place has room for that.",
			"No place has enough free GPUs.",
		},
		more: []string{
			"It waits for the end of {blocked by}.",
			"Its start is unknown, because no time limit ends {blocked without limit}.",
			"A drain keeps jobs off {drained}.",
			"A fault keeps jobs off {faulty}.",
		},
	},
	CodeNoModel: {
		lead: []string{
			"The GPUs that fit it belong to {guest}, and Sluice only mines there.",
			"The cluster has no {asks for} with {memory} at site {at site}.",
			"The cluster has no {asks for} with {memory}.",
			"The cluster has no {asks for} at site {at site}.",
			"The cluster has no {asks for} for jobs.",
			"The cluster has no GPU with {memory} at site {at site}.",
			"The cluster has no GPU with {memory}.",
			"The cluster has no GPU for jobs at site {at site}.",
			"The cluster has no GPU that fits the job.",
		},
	},
	CodeDataLocal: {
		lead: []string{"It waits for {data}: {because}.", "It waits for {data}.",
			"It waits for {files on}, where the only copy of its files is out of reach.",
			"Its checkpoint is on {checkpoint on}.", "It must run where its files are."},
		more: []string{"It needs {needs|GPU} there, and can have {free there}.", "It needs {needs|GPU} there.",
			"A drain keeps jobs off {drained}.", "A fault keeps jobs off {faulty}."},
	},
	CodeIntegrality: {lead: []string{"Its bid wins some of the GPUs that it needs, but not all."}},
	CodeReserved: {
		lead: []string{
			"The free GPUs are kept for service {for service}, whose replica (job {for job}) is restarting.{for restart=1}",
			"The free GPUs are kept for a service whose replica (job {for job}) is restarting.{for restart=1}",
			"Job {for job} has reserved {gang|GPU} from {from} until {until}.",
			"The next free GPUs are reserved for job {for job}, which comes first and needs {gang}.{free of it=0}",
			"The free GPUs are reserved for job {for job}, which comes first and has {free of it} of its {gang}.",
			"The free GPUs are reserved for a job that comes first.",
		},
		more: []string{
			"That job starts by {starts by}.",
			"Jobs with a time limit of at most {short jobs} may use these GPUs meanwhile.",
		},
	},
	CodeQueue: {
		lead: []string{
			"It is the only job in the queue.{position=1}{of=1}",
			"It is {position|nth} of {of} jobs in the queue.",
			"It waits for its reservation, which begins at {from}.",
			"It asks not to start before {not before}.",
			"It waits for its turn in the queue.",
		},
		more: []string{
			"It is {among its kind|nth} of {alike} jobs of its kind.",
			"It needs no bid, and queues by priority, fair share and its time limit.{unpriced=1}",
			"Priority and urgency make its bid count {bid counts}.",
			"It has waited {waited}.",
			"It can wait {laxity} more and still meet its deadline.",
			"It can no longer meet its deadline of {too late for}.",
			"It falls under the guarantee of tenant {guarantee of}.",
			"Equal jobs of tenants that have used less go first.{tenants ahead=*}",
			"Equal jobs of colleagues who have used less go first.{users ahead=*}",
		},
	},
	CodeQuota: {lead: []string{
		"It needs {needs|GPU}, but {rule} allows each user {per user}, and its user has {in use} in use.",
		"It needs {needs|GPU}, but {rule} allows {may have} and has {in use} in use.",
		"It needs {needs|GPU}, but {rule} allows only {may have}.",
		"The limit of {rule} is reached.",
		"Its tenant's quota is used up.",
	}, more: []string{"The quota is large enough from {from}."}},
	CodeBudget: {
		lead: []string{
			"It could cost {could cost *} {could cost *|*}, but its tenant has only {left for it} left for it.",
			"Its tenant's budget does not cover it.",
		},
		more: []string{
			"The tenant has spent {spent} of {budget}, and the budget renews at {until}.",
			"Set {would cost less with} to limit its cost.",
		},
	},
	CodeNotice: {
		lead: []string{
			"It takes {takes to stop} to stop, too long for a curtailment of calendar {calendar} from {from}.",
			"It could not stop in time for a curtailment.",
		},
		more: []string{"The site may then draw {may be drawn then}, and would draw {would be}.", "The site may then draw {may be drawn then}."},
	},
	CodeLater: {lead: []string{
		"It waits for cheaper hours: a start at about {starts about} saves {saves} and meets its deadline.",
		"It waits for cheaper hours: a start at about {starts about} meets its deadline.",
		"It waits for cheaper hours before its deadline.",
	}},
	CodeRamp: {lead: []string{
		"It waits for its turn: it needs {job needs}, and the draw of {ramp of} may rise by only {allows each minute} a minute.",
		"It waits for its turn, because the draw may rise only slowly.",
	}},
	CodeWaitsOn: {lead: []string{
		"It depended on job {job}, which ended as {ended}.",
		"It may start at {from}, a set time after job {job}.",
		"It waits for job {job}.",
		"It waits for another job.",
	}},
	CodeNever: {lead: []string{
		"It can never start: it waits for job {job} with the condition \"{wanted}\", but that job ended as {ended}.",
		"It can never start: job {job} ended as {ended}.",
		"It can never start, because its dependency can no longer be met.",
	}},
	CodeGroup: {lead: []string{
		"Job array {array} may run only {at once|job} at once.",
		"Its job array already runs as many jobs as it may.",
	}},
	CodeImage: {lead: []string{
		"It waits for its image on {nodes|node}. The slowest, {slowest}, is {which is}.",
		"It waits for its image: node {on} is {which is}.",
		"Node {node} could not get its image: {because}.",
		"Node {node} could not get its image.",
		"It waits for its image.",
	}, more: []string{"Sluice tries again at {next try}."}},

	CodeCancelled: {lead: []string{"Cancelled by {by} from {from}.", "Cancelled by {by}.", "A person cancelled it."}},
	CodeOnHold:    {lead: []string{"Held by {by}.", "A person put it on hold."}},
	CodeSuspended: {lead: []string{"Suspended by {by}.", "A person suspended it."}},
	CodeRequeued:  {lead: []string{"Sent back to the queue by {by}.", "A person sent it back to the queue."}},
	CodeContinued: {lead: []string{"Job {job}, which it submitted, continues its work.", "A job that it submitted continues its work."}},
	CodeExit: {lead: []string{
		"It exited with code {exit code} on node {node}.",
		"It exited with code {exit code}.",
		"It ended by itself.",
	}},
	CodeOOM:      {lead: []string{"It ran out of memory on node {node}.", "It ran out of memory."}},
	CodeDiskFull: {lead: []string{"It used too much of the disk of node {node}: {because}.", "It used too much of its node's disk."}},
	CodeNodeResources: {
		lead: []string{
			"It needs {lacks} on a node, and the best node with free GPUs has only {nearest node has} left.",
			"It needs {lacks} on a node, and no node with free GPUs has that left.",
			"The nodes with free GPUs lack the memory or the CPUs that it asks for.",
		},
		more: []string{
			"It waits for the end of {blocked by}.",
			"Its start is unknown, because no time limit ends {blocked without limit}.",
		},
	},
	CodeNoDiskRoom: {lead: []string{
		"Its tenant has no room on the disk of {node}; `sluice job files usage` shows what to delete.",
		"Its tenant has no room on the disks of the nodes that it needs.",
	}},
	CodeTenant: {lead: []string{
		"Tenant {tenant} no longer admits it: {because}.",
		"Its tenant no longer admits it.",
	}},
	CodeRetries: {lead: []string{
		"Its only attempt failed with exit code {exit code}.{attempts=1}",
		"It has no attempt left after {attempts}. The last failed with exit code {exit code}.",
		"It has no attempt left.",
	}},
	CodeRepeats:   {lead: []string{"Another attempt would fail in the same way."}},
	CodeTimeLimit: {lead: []string{"It reached its time limit of {limit}.", "It reached its time limit."}},
	CodeStalled:   {lead: []string{"It reported no new step for {limit}.", "It reports no new steps."}},
	CodeIdle: {lead: []string{
		"Its GPUs are idle. Sluice will stop it at {stopped at}, when they have been idle for {limit}.",
		"Its GPUs were idle for {limit}.",
		"Its GPUs are idle.",
	}},
	CodeStartFailed: {
		lead: []string{"It could not be started on node {node}.", "It could not be started."},
		more: []string{"{failures=1}", "That happened {failures} times."},
	},
	CodeCheckpointMissing: {
		lead: []string{"Its checkpoint of step {step} is missing on node {node}.", "Its checkpoint is missing."},
		more: []string{"It holds {work lost with it} of work."},
	},
	CodeCheckpointCopy: {lead: []string{
		"Its checkpoint of step {step} could not be copied to node {node}.",
		"Its checkpoint could not be copied to one of its nodes.",
	}},

	CodeSilent: {
		lead: []string{"Node {node} has not answered since {since}.", "Node {node} does not answer.", "Its node does not answer."},
		more: []string{
			"Sluice gives up the attempt at {given up at}.",
			"Sluice gives up the attempt within {given up within}.",
			"If the node is off, `{or at once by}` ends the wait.",
		},
	},
	CodeLost: {
		lead: []string{"Its lease ran out while node {node} did not answer.", "Its lease ran out."},
		more: []string{"{cause=lease}", "Cause: {cause}."},
	},
	CodeRebooted:  {lead: []string{"Node {node} was restarted.", "Its node was restarted."}},
	CodeShutdown:  {lead: []string{"Node {node} was shut down.", "Its node was shut down."}},
	CodeForgotten: {lead: []string{"Node {node} came back without it.", "Its node came back without it."}},
	CodeFenced: {lead: []string{
		"Its node was declared powered off by {by}.",
		"A person declared node {node} powered off.",
		"A person declared its node powered off.",
	}},
	CodeCut: {lead: []string{"Node {node} stopped it unasked: {because}.", "Node {node} stopped it unasked.", "Its node stopped it unasked."}},
	CodeDrain: {lead: []string{
		"Node {node} is being drained: {reason}.",
		"Node {node} is being drained.",
		"Its node is being drained.",
	}},
	CodeNodeFault: {lead: []string{
		"Node {node} failed its check {failed}.",
		"On node {node}, {quick failures|job} failed soon after starting.",
		"Node {node} has a fault: {because}.",
		"Node {node} has a fault.",
		"Its node has a fault.",
	}},
	CodeAbsent: {lead: []string{"Its node no longer lists it."}},
	CodeUnhealthy: {lead: []string{
		"The device has the fault {fault}: {note}.",
		"The device has the fault {fault}.",
		"The device has a fault: {note}.",
		"The device has a fault.",
	}},
	CodePartitioned: {lead: []string{"The GPU is divided into MIG instances, which work in its place."}},
	CodeHosted:      {lead: []string{"The machine belongs to {tenant}, and works under that contract.", "The machine belongs to a customer."}},
	CodeWatched:     {lead: []string{"Sluice only watches the machine: {note}.", "Sluice only watches the machine."}},
	CodeForeign: {lead: []string{
		"Its node belongs to {guest}, and miners stay away: {by}.",
		"Its node belongs to {guest}, and Sluice only mines there.",
		"A process that Sluice did not start uses the device: {by}.",
		"A process that Sluice did not start uses the device.",
	}},

	CodePoolDown:     {lead: []string{"Pool {pool} gives no work.", "Its pool gives no work."}},
	CodeMinerMissing: {lead: []string{"Miner {miner} is not installed.", "Its miner is not installed."}},
	CodeCrashLoop:    {lead: []string{"Miner {miner} keeps exiting.", "Its miner keeps exiting."}},
	CodeLoginRefused: {lead: []string{"The device refuses Sluice's login."}},
	CodeOrderRefused: {lead: []string{"The device refuses Sluice's commands."}},

	CodeDemand: {
		lead: []string{"The replicas follow the demand."},
		more: []string{"Spare replicas stay for {spare replicas linger}."},
	},
	CodeDemandUnknown: {lead: []string{"The demand is unknown, so the replicas stay."}},
	CodeReplicaLimit: {lead: []string{
		"The service is fixed at {min|replica}.{max=*}",
		"The service is at its minimum of {min|replica}.",
		"The service is at its maximum of {max|replica}.",
		"The service is at its minimum or maximum.",
	}},
	CodeUpdate: {lead: []string{
		"Revision {revision} has stayed ready for {ready for}, and passes its trial.",
		"Revision {revision} replaces the replicas.",
		"A newer revision replaces the replicas.",
	}},
	CodeReplaced: {lead: []string{"A new replica replaces job {job}, {fault}.", "A new replica replaces a cancelled one."}},
	CodeUpdateFailed: {lead: []string{
		"Revision {revision} failed in job {job}, {fault}. The last good revision serves.",
		"The new revision failed. The last good revision serves.",
	}},
}

// details tell the figures that stand with many codes. They follow a code's own sentences.
var details = []string{
	"It {net|earns} now, and {better|use} would earn {gain} more.",
	"It {net|earns} now.",
	"{better|use} would earn {gain} more.",
	"{best|use} would {would net|earn}.",
	"{best|use} would earn {would net more} more.",
	keepsRunningAtALoss,
	"A switch would earn {gain} more.",
	"The device waits to be measured on {waits to measure}.",
	"{* brings|*} would earn {* brings}, and {all of it with} would already bring all of that.",
	"{* brings|*} would earn {* brings}.",
	"{* costs|*} would cost {* costs}.",

	"It bids {bids per GPU|bid}.",
	"It would start at {would start at|bid}, but on {but on}.",
	"It would start at {would start at|bid}.",
	"It needs about {prices ask|bid}.",
	"If the tenant is your own team, an admin can let its jobs run without a bid: " +
		"`sluice policy set --create Tenant/{tenant without price} billing=internal`.",
	"An admin can give the customer a price for a GPU-hour: `sluice policy set Tenant/{customer without price} transferPrice=PRICE`.",
	"Once the upgrade is finalized, an admin can let your own jobs run without a bid: " +
		"`sluice policy set --create Cluster/default retire+={kept behaviour}`.",
	"The job pays {pays} for each GPU, and power costs {energy} each.{devices=*}",
	"The job pays {pays} for each GPU.{devices=*}",
	"Limited to {power limit}, a GPU runs at {speed under it} of its speed.",
	"{reserved=0}",
	"Sluice has reserved {reserved|GPU} for it.",
	"It starts by {starts by}.",
	"This has lasted since {since}.",

	"The load is {load}, and each replica should carry {each}.",

	"{in a row=1}",
	"That happened {in a row} times in a row.",
	"The exit code was {exit code} on node {node}.",
	"The exit code was {exit code}.",
	"Its last output was: {last words}.",
	"Cause: {because}.",

	"It restarts on its own GPUs on {kept on} at {restarts at}.",
	"It restarts on its own GPUs on {kept on}.",
	"If it keeps failing, it gives them up at {kept until}.",
	"It gave up its GPUs after failing for {gave up after}.",
	"It now waits for GPUs without a job; once the cause is fixed, `sluice service restart {failing service}` lets it preempt again.",
}
