package state

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// Apply takes one committed command. It is total: every command yields a
// result, and a refused one changes nothing but time and the memory of its
// request.
func (s *State) Apply(index uint64, c Command) Result {
	if index <= s.Index { // an epoch is an index, so an index must never return
		return refuse(workload.Errorf(workload.Internal, "entry %d comes after entry %d has been applied", index, s.Index))
	}
	s.Index = index
	if err := s.checkTime(c); err != nil {
		return refuse(err)
	}
	s.advance(c)
	defer s.Book.Pack()
	if c.Request != "" {
		if old, seen := s.Requests[c.Request]; seen {
			return old.repeatedBy(c, s.authorOf(c).id())
		}
		if err := s.checkDate(c.Request); err != nil {
			return refuse(err)
		}
	}
	r := s.dispatch(c)
	if r.Error == "" {
		s.recordWork(c)
	}
	if !s.Has(FeatureTypedErrors) { // Older servers remember the result without these fields.
		r.Field, r.Detail = "", ""
	}
	s.removeLeavingNodes()
	s.settleBoards(c.Node)
	s.forgetRemovedJobs()
	if c.Request != "" {
		s.remember(c, r)
	}
	return r
}

// checkTime refuses a clock that has certainly gone wrong. The log's time never
// runs backwards, so one such command would otherwise stop it for good, and
// would have the book count years of hours.
func (s *State) checkTime(c Command) *workload.Error {
	for _, t := range []struct {
		name     string
		old, now workload.Instant
	}{{"market clock", s.At, c.At}, {"clock", s.Wall, c.Wall}} {
		if t.old > 0 && t.now > t.old+MaxLeap || t.now > lastInstant {
			return workload.Errorf(workload.Invalid, "the proposer's %s (%d) is too far ahead of the log's time (%d)", t.name, t.now, t.old).
				Hint("correct the leader's clock")
		}
	}
	return nil
}

// advance moves both clocks of the log, never backwards, and the book with
// them. The book begins with the first command that carries a market time.
func (s *State) advance(c Command) {
	before := s.At
	s.Wall = max(s.Wall, c.Wall)
	s.At = max(s.At, c.At)
	if s.Book == nil {
		s.Book = ledger.New(s.At)
	}
	if s.memo.sheet != nil {
		s.Book.SetClerk((*clerk)(s))
	}
	if before == 0 && s.At > MaxLeap { // nearer, it is a clock that began at 0, as a simulation does
		s.Book.Begin(s.At)
		s.date()
	}
	s.recordShortfalls(s.Book.At)
	s.advanceBook()
	s.followSchedules()
	if s.At/staleCheck != before/staleCheck { // a price also goes stale while nothing is observed
		s.refreshYields()
	}
}

// date puts the first known instant on what was entered before it.
func (s *State) date() {
	for id, d := range s.Devices.All() {
		d.Since, d.AssignedAt = s.At, s.At
		s.Devices.Put(id, d)
	}
}

func (s *State) dispatch(c Command) Result {
	if n := c.bodies(); n != 1 {
		return refuse(workload.Errorf(workload.Internal, "command %s has %d bodies that this version knows, not one", c.Request, n))
	}
	if err := s.checkToken(c); err != nil {
		return refuse(err)
	}
	switch {
	case c.Policy != nil:
		return s.applyPolicy(*c.Policy)
	case c.Quotes != nil:
		return s.applyQuotes(*c.Quotes)
	case c.Node != nil:
		return s.applyNode(*c.Node)
	case c.Devices != nil:
		return s.applyDevices(*c.Devices)
	case c.Silent != nil:
		return s.applySilent(*c.Silent)
	case c.Lost != nil:
		return s.applyLost(*c.Lost)
	case c.Fence != nil:
		return s.applyFence(*c.Fence, c.Actor)
	case c.Release != nil:
		return s.applyRelease(*c.Release)
	case c.Drain != nil:
		return s.applyDrain(*c.Drain, c.Actor)
	case c.Resume != nil:
		return s.applyResume(*c.Resume)
	case c.Serviced != nil:
		return s.applyServiced(*c.Serviced)
	case c.Adopt != nil:
		return s.applyAdopted(*c.Adopt)
	case c.Board != nil:
		return s.applyBoard(*c.Board)
	case c.Forget != nil:
		return s.applyForget(*c.Forget)
	case c.Events != nil:
		return s.applyEvents(*c.Events)
	case c.Submit != nil:
		return s.applySubmit(*c.Submit, s.authorOf(c))
	case c.Cancel != nil:
		return s.applyCancel(*c.Cancel)
	case c.Steer != nil:
		return s.applySteer(*c.Steer, c.Actor)
	case c.Saved != nil:
		return s.applySaved(*c.Saved)
	case c.Plan != nil:
		return s.applyPlan(*c.Plan)
	case c.Server != nil:
		if c.Server.ID == "" {
			return refuse(workload.Errorf(workload.Invalid, "cannot register a server without an id"))
		}
		s.Servers[c.Server.ID] = *c.Server
		return Result{}
	case c.Etcd != nil:
		s.EtcdGeneration = s.Index
		return Result{}
	case c.Clone != nil:
		return s.applyClone(*c.Clone)
	case c.Token != nil:
		return s.applyToken(*c.Token, c.Via.Token)
	case c.Consume != nil:
		return s.applyConsume(*c.Consume)
	case c.Bearer != nil:
		return s.applyBearer(*c.Bearer, c.Actor, c.Via.Token)
	case c.Raise != nil:
		return s.applyRaise(*c.Raise)
	case c.Orders != nil:
		return s.applyOrders(*c.Orders, c.Actor, c.Wall)
	case c.Stored != nil:
		return s.applyStored(*c.Stored)
	case c.Shadow != nil:
		return s.applyShadow(*c.Shadow)
	case c.Targets != nil:
		return s.applyTargets(*c.Targets)
	case c.Priced != nil:
		return s.applyPriced(*c.Priced)
	case c.Earned != nil:
		return s.applyEarned(*c.Earned)
	case c.Backdated != nil:
		return s.applyBackdated(*c.Backdated)
	case c.Credit != nil:
		return s.applyCredit(*c.Credit)
	case c.Incidents != nil:
		return s.applyIncidents(*c.Incidents)
	case c.Taken != nil:
		return s.applyTaken(*c.Taken, c.Actor)
	case c.Changed != nil:
		return s.applyChanged(*c.Changed)
	case c.Batch != nil:
		return s.applyBatch(c.Batch, c.Actor)
	case c.Service != nil:
		return s.applyService(*c.Service, s.authorOf(c))
	case c.ServiceRestarted != nil:
		return s.applyServiceRestarted(*c.ServiceRestarted, c.Actor)
	case c.ServiceDeleted != nil:
		return s.applyServiceDeleted(*c.ServiceDeleted, c.Actor)
	case c.TenantRemoved != nil:
		return s.applyTenantRemoved(*c.TenantRemoved, c.Actor)
	case c.UserRemoved != nil:
		return s.applyUserRemoved(*c.UserRemoved, c.Actor)
	case c.Scaled != nil:
		return s.applyServiceScaled(*c.Scaled)
	case c.Readiness != nil:
		return s.applyReadiness(*c.Readiness)
	case c.Secret != nil:
		return s.applySecret(*c.Secret, c.Actor)
	case c.Setting != nil:
		return s.applySetting(*c.Setting)
	case c.Revoke != nil:
		return s.applyRevoke(*c.Revoke)
	case c.Remove != nil:
		return s.applyRemove(*c.Remove)
	case c.Placed != nil:
		return s.applyPlaced(*c.Placed)
	case c.Closed != nil:
		return s.applyClosed(*c.Closed, c.Actor, c.Via.Token)
	case c.Authority != nil:
		return s.applyAuthority(*c.Authority)
	case c.Payments != nil:
		return s.applyPayments(*c.Payments, c.Actor)
	case c.Noted != nil:
		return s.applyNoted(*c.Noted)
	case c.Drew != nil:
		return s.applyDrew(*c.Drew)
	case c.Readings != nil:
		return s.applyReadings(*c.Readings)
	case c.Tried != nil:
		return s.applyTried(*c.Tried)
	case c.Avoided != nil:
		return s.applyAvoided(*c.Avoided)
	case c.Unwatched != nil:
		return s.applyUnwatched()
	case c.Work != nil:
		return s.applyWork(*c.Work)
	case c.Files != nil:
		return s.applyFilesCounted(*c.Files)
	case c.Data != nil:
		return s.applyData(*c.Data, s.authorOf(c).id())
	case c.Turns != nil:
		return s.applyRampStarts(*c.Turns)
	case c.Handed != nil:
		return s.applyDeliveredWork(*c.Handed)
	case c.Proposed != nil:
		return s.applyProposed(*c.Proposed, c.Actor, c.Via.Token)
	case c.Judged != nil:
		return s.applyProposalDecision(*c.Judged, c.Actor, c.Via.Token)
	}
	return Result{}
}

func (s *State) applyPolicy(c PolicyChanged) Result {
	if c.Delta != nil && c.Over != nil {
		c.Documents = s.deltaBase().Patched(c.Delta)
	}
	if c.Documents == nil {
		return refuse(workload.Errorf(workload.Invalid, "policy revision %d has no documents", c.Revision))
	}
	if c.Over != nil && *c.Over != s.Revision {
		return refuse(workload.Errorf(workload.Conflict, "policy revision %d was to follow %d, and the log has %d", c.Revision, *c.Over, s.Revision))
	}
	s.applyPostedOrders(c.Orders)
	former := s.Policy
	if s.Has(FeaturePayees) {
		s.FormerListings = s.formerListingsUnder(c.Documents)
	}
	s.Policy, s.Revision, s.PolicyBatch = s.underOrders(c.Documents).At(s.At), c.Revision, c.Batch
	s.rankLastResorts()
	s.followPolicy(former, true)
	return Result{}
}

// rankLastResorts gives the policy the order of pools that the cluster's version has.
func (s *State) rankLastResorts() {
	s.Policy = s.Policy.WithLeadingLastResort(!s.Has(FeatureLastResorts))
}

// followSchedules puts the steps in force that have begun, just as if somebody had entered them now.
func (s *State) followSchedules() {
	former := s.Policy
	if s.Policy = former.At(s.At); s.Policy != former {
		s.followPolicy(former, false)
	}
}

// followPolicy updates all that depends on the policy. edited says that a person has changed it, and not a dated step.
func (s *State) followPolicy(former *config.Set, edited bool) {
	if s.Has(FeaturePolicyIndex) {
		s.PolicyIndex = s.Index
	}
	s.memo.keys = nil
	s.memo.sheets++ // rows are of others now
	if repriced := s.recordTerms(); edited {
		s.endDwells(repriced)
	}
	s.refreshYields()
	s.followBoards()
	s.followPayees(edited)
	s.followHosting()
	s.followTenants(former)
	s.followUsers()
	for _, d := range s.Devices.All() { // idle draw and PUE may have changed; each stands alone, order does not matter
		s.account(&d)
	}
}

func (s *State) applyQuotes(c QuotesObserved) Result {
	for _, o := range c.Observations {
		old, seen := s.Quotes[o.Feed]
		feed := s.Policy.Feed(o.Feed)
		if feed == nil {
			continue // the feed was removed while the value was on its way
		}
		if s.Has(FeatureDroppedQuotes) && s.Quotes.Misquoted(s.Policy, o.Feed) {
			seen = false // nothing to compare with
		}
		o.At = min(o.At, s.At) // a value dated ahead would never go stale and could never be followed
		s.Quotes[o.Feed] = market.Observe(old, seen, o, feed.Gate)
		s.memo.quoted++
	}
	for _, name := range c.Gone {
		if s.Quotes.Misquoted(s.Policy, name) { // it may have been read since
			delete(s.Quotes, name)
		}
	}
	s.mergeCurves(c.Curves)
	for site, steps := range c.Energy { // each site stands alone: order does not matter
		s.Book.SetEnergy(site, steps)
	}
	for site, steps := range c.Offers { // likewise
		s.Book.SetOffer(site, steps)
	}
	for site, terms := range c.Peaks { // likewise
		if _, billed := s.Book.Loads[site]; !billed {
			s.Book.SetPeak(site, terms[0], terms[1])
		}
	}
	for site, millis := range c.Intervals { // Entries are independent, so order does not matter.
		s.setInterval(site, millis)
	}
	for _, bills := range c.Bills {
		s.applyBills(bills)
	}
	for site, rate := range c.Promises { // likewise
		s.Book.SetPromise(site, rate)
	}
	if c.Baseline != nil {
		s.Book.Base = *c.Baseline
	}
	s.refreshYields()
	return Result{}
}

// refreshYields takes the coins' earning power from the quotes in force.
func (s *State) refreshYields() {
	changed := false
	for d := range s.Policy.OfKind("Coin") {
		coin := workload.CoinName(d.Name)
		price, _, ok := market.Yield(s.Policy, coin, s.Quotes, s.At)
		switch {
		case !ok && s.Book.Parted:
			price = workload.Hashprice{} // what it earns is not known, and booked so
		case !ok: // a price that went stale keeps its last value, marked
			price = s.Book.Yields[coin].Now
		}
		if s.Has(FeatureFirstYields) {
			s.Book.AddCoin(coin)
		}
		before := s.Book.Yields[coin]
		s.Book.SetYield(coin, price, ok)
		if s.Has(FeatureLastHeard) {
			s.Book.KeepFormerYield(coin, before)
		}
		changed = changed || s.Book.Yields[coin].Now != before.Now
		s.recordPrice(coin)
	}
	if changed {
		s.repriceTargets()
	}
}

// put stores a device and tells the book what it now does.
func (s *State) put(d Device) {
	old := s.Devices.Ref(d.ID)
	seen := old != nil
	if !seen {
		old = &Device{}
	}
	if !seen || old.Use != d.Use || old.worksForOwner() != d.worksForOwner() {
		d.Since, d.Draw, d.NodeWatts, d.Hashing, d.Recharged = s.At, 0, 0, nil, 0
	} else if old.Work.Rate != d.Work.Rate && s.Has(FeatureRecharges) {
		d.Recharged = s.At
	}
	if old.Watched() && !d.Watched() {
		d.Hashing = nil
	}
	s.carryMeasurements(old, &d)
	s.notePowerLimit(&d.Device, old.Model != d.Model)
	s.trackHosting(old, &d)
	s.trackPayees(old, &d)
	s.trackGaps(&d)
	s.Devices.putRef(d.ID, &d)
	s.invalidateRowCache(d)
	s.moveForTargets(old, &d)
	s.account(&d)
}

// account tells the book what a device does.
func (s *State) account(d *Device) {
	if s.memo.unbooked {
		return
	}
	d = s.AsSeen(d)
	if d.unseen() {
		s.accountUnseen(*d)
		return
	}
	do := s.seenActivity(d)
	s.countForTargets(d, d, &do)
	s.Book.Set(d.ID, do)
}

// Activity returns what the book counts for a device now. It is empty while nobody sees the device.
func (s *State) Activity(d *Device) ledger.Doing {
	if d = s.AsSeen(d); d.unseen() {
		return ledger.Doing{}
	}
	return s.seenActivity(d)
}

// seenActivity returns what a device does. A device on the way from one use
// to another earns nothing unless it mines on, and counts as idle unless measured. Before
// version 12, a device whose node is silent is presumed to do what it was told.
func (s *State) seenActivity(d *Device) ledger.Doing {
	if s.MinesOn(d) {
		d = new(d.AsSuperseded())
	}
	do := ledger.Doing{Site: d.Site, Use: d.Use, Reason: d.Reason, Plan: d.Plan, Sim: d.Sim}
	doing := d.Use.Kind
	if doing == workload.Unknown {
		doing = d.Assigned.Kind
	}
	switch doing {
	case workload.Mining:
		do.Hash, do.Coin = d.Work.Hash, d.Work.Coin
	case workload.Training:
		do.Rate, do.Tenant = d.Work.Rate, d.Work.Tenant
		do.Sale = s.jobSale(d.Model, d.Use.Job, d.Work)
	case workload.Offline:
	default:
		do.Defies = s.Has(FeatureDisobedience) && (d.Unstopped() || d.Defies.Cause != "")
	}
	s.fillMeasured(d, &do)
	if d.Hosting != nil {
		do = d.Hosting.book(do, d.hashes(), d.bookedAsCurtailed())
	}
	return do
}

// order grants a device to a use under a new epoch, which is the index of the
// command that does so.
func (s *State) order(d Device, use workload.Use, work Work, why workload.Reason, plan uint64) {
	s.move(d, Move{Use: use, Work: work, Reason: why, Intent: s.LoggableIntent(IntentPlain)}, plan)
}

// move is order with an intent.
func (s *State) move(d Device, m Move, plan uint64) {
	use := m.Use
	d.SkipsDwell = use.Kind == workload.Mining && (d.AwaitsTakeover() || d.Watched()) && s.Has(FeatureRetries)
	s.supersede(&d)
	if d.Assigned.Kind == workload.Mining && d.Use.Kind == workload.Draining && s.Has(FeatureStoredOrders) {
		d.StoredWatts = max(d.StoredWatts, d.Work.Watts) // The miner has yet to start, as under a ramp.
	}
	if use.Kind == workload.Mining && s.Has(FeatureReorders) {
		d.recordNewOrder()
	}
	switch {
	case use.Kind != workload.Parked || d.Assigned.Kind == workload.Training:
		d.Left = ""
	case d.Assigned.Kind == workload.Mining:
		d.Left = d.Assigned.Option
	}
	d.Assigned, d.Epoch, d.AssignedAt = use, workload.Epoch(s.Index), s.At
	d.Work, d.Reason, d.Intended, d.Plan = m.Work, m.Reason, m.Intent, plan
	switch {
	case d.Use.Kind == workload.Unknown || d.Use.Kind == workload.Offline:
		// It will be told when it is heard again.
	case use.Kind == workload.Parked && !d.Busy:
		d.Use = use
	default:
		d.Use = workload.Use{Kind: workload.Draining}
	}
	s.put(d)
	s.touch(d.Node)
}

// touch notes that what a node is ordered to do has changed.
func (s *State) touch(id workload.NodeID) {
	if old := s.Nodes.Ref(id); old != nil && old.Touched != s.Index {
		n := *old
		n.Touched = s.Index
		s.putNode(n)
	}
}
