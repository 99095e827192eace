package state

// Feature is a behaviour that older servers lack. Its value is the version of the commands that brought it.
// Servers neither propose nor apply it before the cluster is raised to that version.
type Feature int

// Has reports whether every server of the cluster knows a feature.
func (s *State) Has(f Feature) bool { return f.In(s.Agreed()) }

// BeganWith reports whether the cluster has had a feature from its first day. It guards the defaults that an
// upgrade must not change, and that Cluster.behaveAs brings back.
func (s *State) BeganWith(f Feature) bool { return f.In(s.asChosen(s.Founded)) }

// In reports whether a version of the commands has the feature.
func (f Feature) In(version int) bool { return version >= int(f) }

// The features, by version.
const (
	FeatureIncidents       Feature = Version10 // The log records incidents.
	FeatureAuditNotes      Feature = Version10 // The log records who acted and from where, and actions that change no state.
	FeatureJobArrays       Feature = Version10 // One command submits an array.
	FeatureJobDependencies Feature = Version10 // Jobs have groups and all kinds of dependencies.
	FeatureLogins          Feature = Version10 // People log in through a provider.
	FeatureRevocations     Feature = Version10 // The log revokes tokens and nodes.
	FeaturePolicyBatches   Feature = Version10 // A change of the policy names its batch and its basis.
	FeatureFullPolicy      Feature = Version10 // Servers act on the fields that config.Document.ForVersion4 lists.
	FeatureLoggedOrders    Feature = Version10 // People's orders may go through the log.
	FeatureForeignQuotes   Feature = Version10 // A quote carries its exchange rate.
	FeatureDroppedQuotes   Feature = Version10 // The state drops a quote that no longer fits its feed.
	FeatureAssumedPrices   Feature = Version10 // The log holds the price that stands in for a lost one.
	FeatureLatePrices      Feature = Version10 // A past hour can get its price later.
	FeatureTargetHistory   Feature = Version10 // The log records each target's status.
	FeatureJobPowerLimits  Feature = Version10 // Jobs slow down under a cap, and nodes describe their machines.
	FeatureExitDetails     Feature = Version10 // An exit carries the miner's cause or the job's usage.
	FeatureMeasuredDraw    Feature = Version10 // The books use measured watts, and mark estimates.
	FeatureDisobedience    Feature = Version10 // The log knows where a device sits, and whether it obeys.
	FeaturePrivateFigures  Feature = Version10 // A device's reason omits its job's private figures.
	FeatureJobSecrets      Feature = Version10 // Agents give a job its secrets, and run batch scripts in images.
	FeatureJobStatus       Feature = Version10 // A job dates each new reason, and is over only once its processes are.

	FeatureOrdersInLog      Feature = Version11 // The log is the home of every order, and etcd keeps none for an older release.
	FeatureOutbox           Feature = Version11 // The log holds the notifications that are due.
	FeatureJobControl       Feature = Version11 // Jobs can be suspended, cancelled in bulk and submitted by other jobs.
	FeaturePowerRecord      Feature = Version11 // The log records the draw of sites, for proofs.
	FeatureNodePlaces       Feature = Version11 // A node stays at its site unless a person moves it.
	FeaturePriceCurves      Feature = Version11 // The log holds an energy feed's hourly prices.
	FeatureTenantNetworks   Feature = Version11 // Nodes keep the networks of tenants apart.
	FeatureRequestDigests   Feature = Version11 // A request id is bound to its content.
	FeatureAbsentReason     Feature = Version11 // A device that its node no longer lists has the reason ABSENT.
	FeatureRepricing        Feature = Version11 // The log keeps past contracts, so that prices can be corrected.
	FeatureNodeMaintenance  Feature = Version11 // Nodes are drained, and blamed for faults and slow GPUs.
	FeatureJobRamps         Feature = Version11 // Gangs wait for their site's ramp.
	FeatureShadowPolicy     Feature = Version11 // The log records a second policy.
	FeatureRequiredBindings Feature = Version11 // A new cluster gives a token no right without a binding.
	FeatureFoundingVersion  Feature = Version11 // The log records the version with which a cluster began.
	FeatureImportRecords    Feature = Version11 // The log records each import of payouts.

	FeatureReadings          Feature = Version12 // Decisions and books follow what devices are seen to do.
	FeatureFailover          Feature = Version12 // Devices leave a failing pool or miner.
	FeatureUnseenWork        Feature = Version12 // Nodes report the work that no leader saw.
	FeatureDeviceDetails     Feature = Version12 // The log holds cards, drivers' causes and the nodes' own draw.
	FeatureTenantLimits      Feature = Version12 // Tenants have limits, which a new cluster enforces.
	FeatureTenantRemoval     Feature = Version12 // One command removes a tenant.
	FeatureFairShare         Feature = Version12 // Past use orders equal claims.
	FeatureRequeueAnyJob     Feature = Version12 // A job without a batch script can be queued again after its end.
	FeatureCompactJobs       Feature = Version12 // Changes and snapshots store no job document twice.
	FeatureRecharges         Feature = Version12 // A running job pays a changed bid or price.
	FeatureCheckpointReports Feature = Version12 // Jobs declare their checkpoints, and nodes copy them.
	FeatureStopOutcomes      Feature = Version12 // The log tells a finished job from a stopped one.
	FeatureRetention         Feature = Version12 // A new cluster's nodes delete old job directories.
	FeatureBills             Feature = Version12 // A site's charges follow from its load profile.
	FeatureSettlement        Feature = Version12 // Payments settle the balances of pools.
	FeatureExactQuotes       Feature = Version12 // A quote keeps all its digits.
	FeaturePriceHolds        Feature = Version12 // Decisions hold a coin's stale price, while the books drop it.
	FeatureGain              Feature = Version12 // A plan records its gain over the baseline.
	FeatureGridReports       Feature = Version12 // An order names its OpenADR event, and a Signal can decline reports.
	FeatureMeterFallback     Feature = Version12 // A live meter's order names the cap for a silent meter.
	FeaturePolicyDeltas      Feature = Version12 // The log holds only the changed documents of a policy.
	FeatureMarkedStore       Feature = Version12 // A new cluster marks its etcd as its own.
	FeatureHistoryArchive    Feature = Version12 // Old history moves to the place of backups.
	FeatureSharedSettings    Feature = Version12 // The log holds the servers' common settings.
	FeatureTypedErrors       Feature = Version12 // Results and reasons carry typed fields beside their text.
	FeatureRequestFloor      Feature = Version12 // A recent request passes even if older ones were forgotten early.
	FeatureFabricTests       Feature = Version12 // A GPU with a fault of its fabric must pass its node's test.
	FeatureCodeAndReplicas   Feature = Version12 // Agents fetch snapshots of code, and run replicas.
	FeatureKeptBehaviours    Feature = Version12 // A raise records the version whose behaviours the cluster keeps.

	FeatureWarmups           Feature = Version13 // The log holds measured warm-ups.
	FeatureCardReadings      Feature = Version13 // Each GPU has its own readings.
	FeatureUnservedASICs     Feature = Version13 // An ASIC with a profile but without work mines on.
	FeatureMovableJobs       Feature = Version13 // A job without a checkpoint, or on a drained node, starts elsewhere.
	FeatureEstimatedProfiles Feature = Version13 // In a new cluster, a GPU without a profile takes jobs by its power limit.
	FeatureTargetCounts      Feature = Version13 // Targets have amounts, totals and periods, and the log times their misses.
	FeatureTargetPeaks       Feature = Version13 // A target's status holds the peaks that the sites would have without it.
	FeatureTrimmedLoads      Feature = Version13 // A load profile drops the years that no bill needs.
	FeatureHealingServices   Feature = Version13 // A service keeps its last good revision, and the log holds each replica's standing.
	FeaturePublicStartTimes  Feature = Version13 // A device's reason keeps the time from which a cap holds.
	FeatureJobFiles          Feature = Version13 // A job keeps its folder, has a set-up command, and may begin with another's checkpoint.
	FeatureOpenGuests        Feature = Version13 // A loan is bound to nodes and adopts work, and replicas outlast the leader.
	FeatureLeasedLoss        Feature = Version13 // A job loses no work after its lease has ended.
	FeatureLateMembers       Feature = Version13 // A job that waits for a group sees the end of a newer member at once.
	FeatureEmbeddedMembers   Feature = Version13 // Several servers each embed a member of etcd.
	FeatureNodeIdentity      Feature = Version13 // The log holds each node's machine, its clones and its agent's version.

	FeatureKeptFailures    Feature = Version14 // Scaling a service does not retry its failed update.
	FeatureMovingFiles     Feature = Version14 // A job moves with all its local files, or waits for them.
	FeatureRevokedServers  Feature = Version14 // A server's removal revokes its certificates.
	FeatureCatalogue       Feature = Version14 // An ASIC counts with the catalogue's figures where it has no others.
	FeaturePartialProfiles Feature = Version14 // In a new cluster, a profile with measure leaves the figures for jobs to their estimates.
	FeatureVerdicts        Feature = Version14 // Agents send a verdict with each sample of a miner.
	FeatureMinerLogs       Feature = Version14 // Agents keep and send the logs of miners.
	FeatureFans            Feature = Version14 // Agents set the fans of a GPU.
	FeatureStoredFiles     Feature = Version14 // Agents report, list and delete the files of jobs.
	FeatureData            Feature = Version14 // The store holds data sets, and copies of jobs' files.
	FeatureCoinArgs        Feature = Version14 // A miner has further arguments for single coins.
	FeatureIntents         Feature = Version14 // An order says in a field that it is a trial, or leaves a machine as found.
	FeatureSparePools      Feature = Version14 // ASICs hold spare pools, and devices leave a pool only if that repays their start.
	FeatureRetries         Feature = Version14 // A release drops the figures of any device.
	FeatureLateStarts      Feature = Version14 // A device drains if its miner's start is reported after the order to park.
	FeatureMinesOn         Feature = Version14 // The books count a miner that runs on while its device awaits other work.
	FeatureWorkingReplicas Feature = Version14 // The log records which unready replicas still work.
	FeatureLastRelease     Feature = Version14 // A raise records whether the cluster has had the folders and columns of Preview 5.
	FeatureBookedTargets   Feature = Version14 // A target's result comes from the books, and its status holds the peaks without any target.
	FeaturePeakDraw        Feature = Version14 // An attempt records its highest measured draw.
	FeatureRelocations     Feature = Version14 // A plan may ask for the successor of a replica.
	FeaturePolicyIndex     Feature = Version14 // The state records the entry that last changed the policy.

	FeatureDiskPressure Feature = Version15 // The log records which nodes are short of disk.
	FeatureFileLists    Feature = Version15 // A job's nodes join their files, and copy the settled ones while it runs.
	FeatureFilling      Feature = Version15 // The log knows which GPUs another scheduler owns and has allocated.
	FeatureKeptVersions Feature = Version15 // An older version of a data set stays until its place is needed, or a person deletes it.
	FeatureInputPaths   Feature = Version15 // An input may have a path or be an array, and the log has the size of each cache of inputs.
	FeaturePoolProofs   Feature = Version15 // A new login of a pool proves itself on one device first.
	FeatureDeleteFaults Feature = Version15 // The log records that the store's bucket deletes nothing.
	FeatureStopCauses   Feature = Version15 // A stop records its cause, and a start the bids that it has passed.
	FeatureControl      Feature = Version15 // An ASIC has a level of control, and a watched one has an income.
	FeatureCustomers    Feature = Version15 // Machines have owners, and tenants have statements.
	FeatureAppliedRigs  Feature = Version15 // The Site of a Rig records the file that was last applied.
	FeatureOwnDraws     Feature = Version15 // A miner's draw follows its own mode and rate, also in its node's plan.

	FeatureUnpricedJobs     Feature = Version16 // The owner's jobs run without a price, and an attempt records that it began so.
	FeatureStoppingMiners   Feature = Version16 // A miner that was told to rest earns only its measured rate once other work awaits it.
	FeatureNeededReplicas   Feature = Version16 // A plan cannot outrank a replica as spare once its service needs it again.
	FeaturePayees           Feature = Version16 // The log holds each ASIC's pools. In a new cluster, unknown accounts need an adoption.
	FeaturePowerRanges      Feature = Version16 // The log holds the power caps that each device takes, and an ASIC counts in the mode that it shows.
	FeatureSymptoms         Feature = Version16 // The log holds each device's lasting heat, stopped fan and rejected shares.
	FeatureCurtailedWaits   Feature = Version16 // A hosted machine counts as curtailed until the ramp lets it start.
	FeatureReceivers        Feature = Version16 // The leader also notifies the receivers that admins have set through the API.
	FeatureMoments          Feature = Version16 // The copy of a running job is its files at one moment.
	FeatureUnusedDirs       Feature = Version16 // A job is free once all its nodes have reported its checkpoint directory empty.
	FeatureDeletedFiles     Feature = Version16 // A job's copy in the store is renewed after a person has deleted some of its files.
	FeatureSignInLinks      Feature = Version16 // A link signs a browser in once.
	FeatureUndelete         Feature = Version16 // The log remembers deleted versions of data sets, and the damage that a server finds in the bucket.
	FeatureBackupData       Feature = Version16 // A new cluster's scheduled backups hold the data sets on the servers.
	FeatureBlocks           Feature = Version16 // Snapshots hold the ledger's hours in compressed blocks, and checksums cover their digests.
	FeatureForgottenJobs    Feature = Version16 // The state records how far it has forgotten each tenant's jobs.
	FeatureAllRevenue       Feature = Version16 // A target of revenue also counts hosting, guarantees and grid payments.
	FeatureResumedStore     Feature = Version16 // A restored or rescued cluster keeps its prefix, and the versions that its former log knew.
	FeatureMonthReview      Feature = Version16 // The state records what a month's review and its statements must explain.
	FeatureUnpluggedASICs   Feature = Version16 // A person can forget an ASIC that no longer answers.
	FeatureVacatedNodes     Feature = Version16 // A filled node that was last seen cordoned and empty may fall silent.
	FeatureRepeatedRestores Feature = Version16 // A second restore of one backup skips the job ids of the first.

	FeatureWarnings   Feature = Version17 // An attempt records the warnings of its nodes.
	FeatureUsers      Feature = Version17 // A user is a record, and a credential records its issuer.
	FeatureUserShares Feature = Version17 // The account of GPU time has an entry for each user.
	FeatureJobBatches Feature = Version17 // One command changes several jobs.
	FeatureConditions Feature = Version17 // A device has a list of conditions.
	FeatureBidRule    Feature = Version17 // In a new cluster, a job that needs a bid starts only with one.
	FeatureBoards     Feature = Version17 // An ASIC keeps its id when its control board is replaced.

	FeatureRequests     Feature = Version17 // Placement reserves the memory and CPUs that a job asks for.
	FeatureLockedMiners Feature = Version17 // The books count an ASIC that mines on while it refuses the login.
	FeatureAccountLists Feature = Version17 // Each slot of an ASIC is checked against its owner's allowed accounts.

	FeatureOwnTuning Feature = Version17 // In a new cluster, a model's tuning leaves out customers' machines.

	FeatureRejectRates Feature = Version17 // The ledger leaves out the work that pools reject.

	FeatureMetDependencies Feature = Version17 // An update of a queued job does not reopen a dependency that was met.

	FeatureStoredOrders Feature = Version17 // A device records the draw of withdrawn mining orders that its node may have stored.

	FeatureCopyRewrites Feature = Version17 // A server rewrites a job's copies without the files that a user has deleted.

	FeatureStoreTakeOver Feature = Version17 // An admin can state that no other cluster uses the store's earlier prefixes.

	FeatureRunReports Feature = Version17 // After a restore, the nodes report the runs that the backup lacks.

	FeatureKeptGPUs        Feature = Version17 // A replica that has exited keeps its GPUs for its restart.
	FeatureServiceRestarts Feature = Version17 // A service can be restarted, and a replica records the secrets that have changed under it.
	FeatureOptionalLoad    Feature = Version17 // A fixed number of replicas needs no load metric.
	FeatureDrainGrace      Feature = Version17 // An agent shortens a replica's grace to the deadline of a drain.

	FeatureEndPrices Feature = Version17 // An attempt records the price at which it has ended.

	FeatureGuaranteePlaces Feature = Version17 // The pay for a guarantee goes to the halls whose GPUs provide it.
	FeatureRestingSerial   Feature = Version17 // A chain on a serial port has no pools of its own, so it rests without an order.
	FeatureAlertHeadlines  Feature = Version17 // The outbox keeps each alert's headline, and the page that it links to.
	FeatureReleasedWaits   Feature = Version17 // A release also ends a dwell, and the wait after a refused order to sleep.

	FeatureFencedASICs   Feature = Version17 // A fence records whether the node's ASICs were at rest.
	FeatureMeasuredASICs Feature = Version17 // An ASIC whose profile only measures works on as found while the policy has no work for it.
	FeatureLastResorts   Feature = Version17 // A Pool with lastResort is the main pool only if its coin has no other.
	FeatureUnseenPayees  Feature = Version17 // A report of unseen work names the account for which a machine with its own pools worked.
	FeatureOneModeRule   Feature = Version17 // An ASIC without an order counts in the same typed mode as one with an order.

	FeatureCardLimits     Feature = Version17 // A card has a power limit for all work, and a job pays for its estimated speed under it.
	FeatureSlowedOwnWork  Feature = Version17 // In a new cluster, a power cap slows the owner's jobs before it stops them.
	FeatureEstimateMargin Feature = Version17 // In a new cluster, a curtailment leaves a margin for estimated watts.

	FeatureNodePeakDraw Feature = Version17 // An attempt's peak draw is that of the node on which it draws most.
	FeatureReorders     Feature = Version17 // A miner's failure records that a new order has followed it.
	FeatureUnseenSpares Feature = Version17 // Unseen work pays the fee of the pool for which the device worked last.

	FeatureOutages              Feature = Version17 // The log records the times in which the cluster had no leader.
	FeatureHeartbeats           Feature = Version17 // A receiver may be a heartbeat URL, or take plain text.
	FeatureMaintenanceAbilities Feature = Version17 // A node reports whether it can update and reboot itself.

	FeaturePriceEdits         Feature = Version17 // A user's edit of a price ends the dwell of parked devices.
	FeatureCompletedRepricing Feature = Version17 // The leader logs when it has made all corrections of a backdating.
	FeatureLastHeard          Feature = Version17 // The books stop counting a silent node's devices when it was last heard.
	FeatureRegistrations      Feature = Version17 // A node records its last registration.
	FeatureFirstYields        Feature = Version17 // The books record how much of a coin's first hour had no price.
	FeatureWrittenSlots       Feature = Version17 // The log knows whether an agent has written an ASIC's pools.

	FeatureRestorePoints Feature = Version17 // A copied checkpoint counts once the job's folder has followed it, and pauses can be turned off.
	FeaturePayoutSchemes Feature = Version17 // A Pool may pay by PPS+ or PROP.
)
