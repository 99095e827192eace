package workload

// The figures of reasons. A type gives the unit and the privacy. Logs and clients hold the names, so none may change.
const (
	FigBecause       PrivateFigure = "because" // A node, a process or a person said this.
	FigSourceAddress PrivateFigure = "from"    // A person gave an order from this address.

	FigAlike              CountFigure = "alike"
	FigAmongItsKind       CountFigure = "among its kind"
	FigAtOnce             CountFigure = "at once"
	FigAttempts           CountFigure = "attempts"
	FigBestPlaceHas       CountFigure = "best place has"
	FigDevices            CountFigure = "devices"
	FigEach               CountFigure = "each"
	FigExitCode           CountFigure = "exit code"
	FigFailures           CountFigure = "failures"
	FigForJob             CountFigure = "for job"
	FigForRestart         CountFigure = "for restart"
	FigFreeOfIt           CountFigure = "free of it"
	FigFreeThere          CountFigure = "free there"
	FigGang               CountFigure = "gang"
	FigInARow             CountFigure = "in a row"
	FigInUse              CountFigure = "in use"
	FigJob                CountFigure = "job"
	FigKWhLeft            CountFigure = "kWh left"
	FigLoad               CountFigure = "load"
	FigMax                CountFigure = "max"
	FigMayHave            CountFigure = "may have"
	FigMin                CountFigure = "min"
	FigNeeds              CountFigure = "needs"
	FigNodes              CountFigure = "nodes"
	FigNodesThatCanBeLent CountFigure = "nodes that can be lent"
	FigPerUser            CountFigure = "per user"
	FigPosition           CountFigure = "position"
	FigQueueLength        CountFigure = "of"
	FigQuickFailures      CountFigure = "quick failures"
	FigReserved           CountFigure = "reserved"
	FigRevision           CountFigure = "revision"
	FigStep               CountFigure = "step"
	FigTenantsAhead       CountFigure = "tenants ahead"
	FigUsersAhead         CountFigure = "users ahead"
	FigWouldFit           CountFigure = "would fit" // A cap leaves power for so many devices.

	FigBudget        MoneyFigure = "budget"
	FigCostLater     MoneyFigure = "could cost in a later month"
	FigCostThisMonth MoneyFigure = "could cost this month"
	FigMoneyLeft     MoneyFigure = "left for it"
	FigSaves         MoneyFigure = "saves"
	FigSpent         MoneyFigure = "spent"
	FigStoppingCosts MoneyFigure = "stopping costs"
	FigSwitchCosts   MoneyFigure = "switch costs"

	FigAllOfItWith                     PowerFigure = "all of it with"
	FigAllowsEachMinute                PowerFigure = "allows each minute"
	FigAtLeast                         PowerFigure = "at least"
	FigHighestDrawSoFar                PowerFigure = "highest draw so far"
	FigJobNeeds                        PowerFigure = "job needs"
	FigKeptForHostedMachines           PowerFigure = "kept for hosted machines"
	FigKeptFreeForEstimates            PowerFigure = "kept free for estimated draw"
	FigKeptFreeForMinersThatMayNotObey PowerFigure = "kept free for miners that may not obey"
	FigMayBeDrawnThen                  PowerFigure = "may be drawn then"
	FigMayDraw                         PowerFigure = "may draw"
	FigNeedsPower                      PowerFigure = "needs"
	FigPowerLeft                       PowerFigure = "left for it"
	FigPowerLimit                      PowerFigure = "power limit"
	FigWouldBe                         PowerFigure = "would be"

	FigEachKWhAboveCosts  PriceFigure = "each kWh above costs"
	FigContractStopsAbove PriceFigure = "contract stops above"
	FigEachKWhHasToEarn   PriceFigure = "each kWh has to earn"

	FigBid           RateFigure = "bid"
	FigBidsPerGPU    RateFigure = "bids per GPU"
	FigEnergy        RateFigure = "energy"
	FigGain          RateFigure = "gain"
	FigGivesUp       RateFigure = "gives up"
	FigLoses         RateFigure = "loses"
	FigNet           RateFigure = "net"
	FigNetAbove      RateFigure = "net above"
	FigNetsLessBy    RateFigure = "nets less by"
	FigNextNets      RateFigure = "next nets"
	FigParkedNets    RateFigure = "parked nets"
	FigPays          RateFigure = "pays"
	FigPaysToLeaveIt RateFigure = "pays to leave it"
	FigPricesAsk     RateFigure = "prices ask" // The round's prices ask this bid. They move with the bid, so only FigWouldStartAt is certain.
	FigWouldNet      RateFigure = "would net"
	FigWouldNetMore  RateFigure = "would net more"
	FigWouldStartAt  RateFigure = "would start at" // A trial started the job at this bid.

	FigBidCounts    ShareFigure = "bid counts"
	FigGap          ShareFigure = "gap"
	FigSpeedUnderIt ShareFigure = "speed under it"

	FigDwell               SpanFigure = "dwell"
	FigGaveUpAfter         SpanFigure = "gave up after"
	FigGivenUpWithin       SpanFigure = "given up within"
	FigHorizon             SpanFigure = "horizon"
	FigLaxity              SpanFigure = "laxity"
	FigLimit               SpanFigure = "limit"
	FigPaysBackIn          SpanFigure = "pays back in"
	FigReadyFor            SpanFigure = "ready for"
	FigSpareReplicasLinger SpanFigure = "spare replicas linger"
	FigTakesToStop         SpanFigure = "takes to stop"
	FigWaited              SpanFigure = "waited"
	FigWorkLostWithIt      SpanFigure = "work lost with it"

	FigAlgorithm         TextFigure = "algorithm"
	FigArray             TextFigure = "array"
	FigAsksFor           TextFigure = "asks for"
	FigAtSite            TextFigure = "at site"
	FigBest              TextFigure = "best"
	FigBetter            TextFigure = "better"
	FigButOn             TextFigure = "but on"
	FigBy                TextFigure = "by"
	FigCalendar          TextFigure = "calendar"
	FigCause             TextFigure = "cause"
	FigCheckpointOn      TextFigure = "checkpoint on"
	FigOldAgents         TextFigure = "old agents"
	FigCoin              TextFigure = "coin"
	FigData              TextFigure = "data"
	FigDrained           TextFigure = "drained"
	FigFailingService    TextFigure = "failing service"
	FigForService        TextFigure = "for service"
	FigKeptOn            TextFigure = "kept on"
	FigFilesOn           TextFigure = "files on"
	FigEnded             TextFigure = "ended"
	FigFailed            TextFigure = "failed"
	FigFault             TextFigure = "fault"
	FigFaulty            TextFigure = "faulty"
	FigForbids           TextFigure = "forbids"
	FigGuaranteeOf       TextFigure = "guarantee of"
	FigGuest             TextFigure = "guest"
	FigInsteadOf         TextFigure = "instead of"
	FigJobName           TextFigure = "job"
	FigLastWords         TextFigure = "last words"
	FigLoweredBy         TextFigure = "lowered by" // This calendar or override lowers a cap.
	FigMemory            TextFigure = "memory"
	FigMiner             TextFigure = "miner"
	FigMissing           TextFigure = "missing"
	FigModel             TextFigure = "model"
	FigNeedsDocument     TextFigure = "needs"
	FigNext              TextFigure = "next"
	FigNode              TextFigure = "node"
	FigNote              TextFigure = "note"
	FigOffer             TextFigure = "offer" // This calendar pays for undrawn power.
	FigOn                TextFigure = "on"
	FigOrAtOnceBy        TextFigure = "or at once by"
	FigOverride          TextFigure = "override"
	FigPlacedOn          TextFigure = "placed on"
	FigPool              TextFigure = "pool"
	FigProtectedBy       TextFigure = "protected by"
	FigRampOf            TextFigure = "ramp of"
	FigReason            TextFigure = "reason"
	FigRule              TextFigure = "rule"
	FigSimilar           TextFigure = "similar"
	FigSlowest           TextFigure = "slowest"
	FigTarget            TextFigure = "target"
	FigTenant            TextFigure = "tenant"
	FigWaitsToMeasure    TextFigure = "waits to measure"
	FigWanted            TextFigure = "wanted"
	FigWhichIs           TextFigure = "which is"
	FigWouldCostLessWith TextFigure = "would cost less with"
	FigZone              TextFigure = "zone"

	// These name the running jobs whose end a multi-GPU job waits for, with a time limit and without one.
	FigBlockedBy           TextFigure = "blocked by"
	FigBlockedWithoutLimit TextFigure = "blocked without limit"
	// These name the memory or CPUs that a job finds too little of, and what the nearest node has free of them.
	FigLacks          TextFigure = "lacks"
	FigNearestNodeHas TextFigure = "nearest node has"
	// FigShortJobs is the longest time limit with which a job may use GPUs that are held for an unknown start.
	FigShortJobs SpanFigure = "short jobs"

	FigUnpriced CountFigure = "unpriced" // It is 1 for the owner's own work.
	FigNoPrice  CountFigure = "no price" // It is 1 for any other job that has neither a bid nor a price.
	// These say why a job without a bid is not the owner's own work.
	FigCustomerWithoutPrice TextFigure = "customer without price"
	FigKeptBehaviour        TextFigure = "kept behaviour"
	FigTenantWithoutPrice   TextFigure = "tenant without price"

	FigFrom         TimeFigure = "from"
	FigGivenUpAt    TimeFigure = "given up at"
	FigLoweredSince TimeFigure = "lowered since"
	FigKeptUntil    TimeFigure = "kept until"
	FigRestartsAt   TimeFigure = "restarts at"
	FigNextTry      TimeFigure = "next try"
	FigNotBefore    TimeFigure = "not before"
	FigSince        TimeFigure = "since"
	FigStartsAbout  TimeFigure = "starts about"
	FigStartsBy     TimeFigure = "starts by"
	FigStoppedAt    TimeFigure = "stopped at"
	FigTooLateFor   TimeFigure = "too late for"
	FigUntil        TimeFigure = "until"
)

// privateFigures lists each PrivateFigure, as a stored figure does not say whether it is private.
var privateFigures = []FigureKey{FigBecause, FigSourceAddress}

// customerMoney lists the figures of money that a paying customer may read: its own bids, charges, budget and
// contract, and the bid that would start its job. Every other figure of money is the host's, so a new one is hidden.
var customerMoney = []FigureKey{FigBid, FigBidsPerGPU, FigPays, FigPricesAsk, FigWouldStartAt, FigContractStopsAbove,
	FigBudget, FigCostLater, FigCostThisMonth, FigMoneyLeft, FigSpent}

// hostContext lists the figures that only qualify the host's money. They are hidden with it.
var hostContext = []FigureKey{FigBest, FigBetter, FigNext, FigInsteadOf, FigPaysBackIn, FigHorizon, FigAllOfItWith, FigHighestDrawSoFar}

// FigCapOf is the cap of a zone.
func FigCapOf(zone string) PowerFigure { return PowerFigure("cap of " + zone) }

// FigMorePower is what a zone would earn with a higher cap.
func FigMorePower(watts int64, zone string) RateFigure {
	return RateFigure(FormatWatts(watts) + " more at " + zone + " brings")
}

// FigLessPower is what a zone would lose with a lower cap.
func FigLessPower(watts int64) RateFigure { return RateFigure(FormatWatts(watts) + " less costs") }
