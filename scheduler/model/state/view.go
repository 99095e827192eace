package state

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// View is a consistent copy for readers. It shares values with the state, which
// never edits them, and leaves the accounts and the request memory out. Its
// maps and tables are shared with other views: clone one before changing it.
type View = State

// View copies the state, at no cost that grows with it (see Table). Views may be taken
// concurrently, but not beside Apply.
func (s *State) View() *View {
	v := s.copy()
	v.Requests, v.RequestOrder = nil, nil
	v.Book = nil
	if s.Book != nil { // prices, without the accounts
		v.Book = &ledger.Book{At: s.Book.At, Energy: maps.Clone(s.Book.Energy), Yields: maps.Clone(s.Book.Yields), Base: s.Book.Base, Offers: maps.Clone(s.Book.Offers), Peaks: maps.Clone(s.Book.Peaks), Promises: maps.Clone(s.Book.Promises),
			Drawing: maps.Clone(s.Book.Drawing), Loads: maps.Clone(s.Book.Loads), Billable: s.Book.Billable, Drawn: s.drawn(), Spent: s.spent()}
		v.JobLoads = s.jobLoads()
	}
	return v
}

// drawn is what the sites with a quota of energy have used of it.
func (s *State) drawn() map[workload.SiteName]int64 {
	out := s.Book.Drawn // of a view of a view
	for d := range s.Policy.OfKind(config.KindSite) {
		if d.Site.EnergyQuota == nil || s.Book.Drawn != nil {
			continue
		}
		if out == nil {
			out = map[workload.SiteName]int64{}
		}
		from, _ := d.Site.QuotaPeriod(s.Book.At)
		out[workload.SiteName(d.Name)] = s.Book.DrawnSince(workload.SiteName(d.Name), from)
	}
	return out
}

// spent is what the jobs of tenants have paid this month, where one has a budget.
func (s *State) spent() map[workload.TenantName]workload.Money {
	if s.Book.Spent != nil { // of a view of a view
		return s.Book.Spent
	}
	for d := range s.Policy.OfKind(config.KindTenant) {
		if d.Tenant.Budget != nil {
			from, _ := s.Policy.Month(s.Book.At)
			paid := s.Book.PaidSince(from)
			for tenant, r := range s.Removed { // Each stands alone, so order does not matter.
				if r.NextHour() > from && s.Policy.Tenant(tenant) != nil { // A later tenant of that name starts afresh.
					paid[tenant] = s.Book.PaidSince(r.NextHour())[tenant]
				}
			}
			return paid
		}
	}
	return nil
}

// Clone copies the whole state, for a snapshot that is written while Apply goes
// on, or for one that goes its own way.
func (s *State) Clone() *State {
	c := s.copy()
	c.memo = newMemo()
	c.Requests, c.RequestOrder = maps.Clone(s.Requests), slices.Clone(s.RequestOrder)
	c.Waiting, c.Finished = slices.Clone(s.Waiting), slices.Clone(s.Finished)
	c.Targets = maps.Clone(s.Targets)
	for name, r := range c.Targets { // each alone; where both go on, each adds its own days
		r.Days = slices.Clip(r.Days)
		c.Targets[name] = r
	}
	if s.Book != nil {
		c.Book = s.Book.Clone()
	}
	return c
}

// copy shares the accounts and the request memory; the caller clones what it must.
func (s *State) copy() *State {
	v := *s
	v.memo = nil
	v.Nodes, v.Devices, v.Jobs, v.Tokens = s.Nodes.Clone(), s.Devices.Clone(), s.Jobs.Clone(), s.Tokens.Clone()
	if s.Groups != nil {
		v.Groups = s.Groups.Clone()
	}
	v.Quotes = maps.Clone(s.Quotes)
	v.Servers = maps.Clone(s.Servers)
	v.Bearers = maps.Clone(s.Bearers)
	return &v
}

// memo holds what can be derived from the state at any time.
type memo struct {
	touched map[workload.NodeID]bool            // see TakeTouched
	groups  map[workload.JobID][]workload.JobID // by the first, ascending; see groupMembers
	sheet   *ledger.Sheet                       // see KeepSheet
	keys    map[siteHour]ledger.Key             // of the present policy
	sheets  int                                 // how many were taken
	quoted  int                                 // how often a quote has changed
	moves   int                                 // how often a device has
	places  map[workload.DeviceID]*rowCache     // where devices stand, see clerk
	alike   map[rowCacheKey]*rowCache

	hosts        *hosts          // See State.hosts.
	accounts     *accounts       // See State.accounts.
	hostingSites *hostingSites   // See State.hostingSites.
	lastStart    workload.NodeID // See nodesForJobs.
	unbooked     bool            // See ForkUnbooked.
	batch        *batchMemo      // It is nil unless a JobBatch is being applied or drafted.
}

func newMemo() *memo { return &memo{touched: map[workload.NodeID]bool{}} }

// TakeTouched returns, in no order, the nodes whose orders have changed since it was
// last called.
func (s *State) TakeTouched() []workload.NodeID {
	if len(s.memo.touched) == 0 {
		return nil
	}
	out := slices.Collect(maps.Keys(s.memo.touched))
	clear(s.memo.touched)
	return out
}

func (s *State) putNode(n Node) {
	s.Nodes.Put(n.ID, n)
	if n.Touched == s.Index {
		s.memo.touched[n.ID] = true
	}
}

func (s *State) putJob(j Job) { s.Jobs.Put(j.ID, j) }
