package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Order is a person's latest instruction for one Override. It takes effect with its log entry, because
// a grid call cannot wait for etcd. A withdrawn order is kept, so that no older instruction revives it.
type Order struct {
	Name string `json:"name"`
	// Override is the ordered document, or nil if the order was withdrawn.
	Override *config.Override `json:"override,omitempty"`
	Index    uint64           `json:"index"` // It is the log index of the order.
	At       workload.Instant `json:"at"`    // It uses the real clock of the server that got the request.
	Actor    string           `json:"actor"`
	Comment  string           `json:"comment,omitempty"`
	// Basis is the revision of the store that the log had when the order was given.
	Basis int64 `json:"basis"`
	// Below is the store's Override of the same name, before the log holds all orders.
	Below *config.Override `json:"below,omitempty"`
	// Posted says that the order came through the store.
	Posted bool `json:"posted,omitempty"`
}

// Key returns the key of the order's document.
func (o Order) Key() config.Key { return config.Key{Kind: config.KindOverride, Name: o.Name} }

// Edit returns the policy edit that applies the order.
func (o Order) Edit() config.Edit { return edit(o.Name, o.Override) }

func edit(name string, o *config.Override) config.Edit {
	if o == nil {
		return config.Edit{Delete: &config.Key{Kind: config.KindOverride, Name: name}}
	}
	return config.Edit{Put: &config.Document{Kind: config.KindOverride, Name: name, Override: o}}
}

// OrdersGiven puts the orders of the command's actor in force.
type OrdersGiven struct {
	Orders  []GivenOrder `json:"orders"`
	Comment string       `json:"comment,omitempty"`
	// Check, unless 0, is the store revision that the log must have for the orders to be accepted.
	Check int64 `json:"check,omitempty"`
	// After, unless nil, is the log index that the newest existing order must have.
	After *uint64 `json:"after,omitempty" since:"11"`
}

// GivenOrder sets one Override, or withdraws it if Override is nil.
type GivenOrder struct {
	Name     string           `json:"name"`
	Override *config.Override `json:"override,omitempty"`
}

// TakenOrder is an order that arrived through the policy store.
type TakenOrder struct {
	Name     string           `json:"name"`
	Override *config.Override `json:"override,omitempty"` // It is nil for a withdrawal.
	// Seen is a log index that precedes the order.
	Seen    uint64           `json:"seen,omitempty"`
	At      workload.Instant `json:"at,omitempty"`
	Actor   string           `json:"actor,omitempty"` // It is empty if somebody edited the store by hand.
	Comment string           `json:"comment,omitempty"`
}

// OrdersStored deletes orders. Any Overrides of the same names in the store then apply again.
type OrdersStored struct {
	Orders []StoredOrder `json:"orders"`
}

// StoredOrder identifies an order by name and log index, since a newer one may have replaced it.
type StoredOrder struct {
	Name  string `json:"name"`
	Index uint64 `json:"index"`
}

// Edition identifies the policy in force: equal editions mean equal policies. The revision alone does
// not suffice, as orders arrive between revisions.
type Edition struct {
	Revision int64
	Order    uint64 // It is the log index of the newest order.
}

// Number is the revision that people see and check. It grows with every document and order.
func (e Edition) Number() int64 { return e.Revision + int64(e.Order) }

// Edition returns the edition of the policy in force.
func (s *State) Edition() Edition { return Edition{s.Revision, s.newestOrder} }

// StalePolicyError returns the error for a change that was planned against another edition of the policy.
func StalePolicyError(number int64) *workload.Error {
	return workload.Errorf(workload.Conflict, "the policy changed after revision %d", number).Hint("plan again against the current policy")
}

// Order returns the latest order for an Override.
func (s *State) Order(name string) (Order, bool) {
	i, ok := s.orderAt(name)
	if !ok {
		return Order{}, false
	}
	return s.Orders[i], true
}

func (s *State) orderAt(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Orders, name, func(o Order, name string) int { return cmp.Compare(o.Name, name) })
}

func (s *State) applyOrders(c OrdersGiven, actor string, at workload.Instant) Result {
	checked := Edition{Revision: c.Check}
	if c.After != nil {
		checked.Order = *c.After
	}
	if (c.Check != 0 && c.Check != s.Revision) || (c.After != nil && *c.After != s.newestOrder) {
		return refuse(StalePolicyError(checked.Number()))
	}
	seen := map[string]bool{}
	for _, g := range c.Orders {
		key := config.Key{Kind: config.KindOverride, Name: g.Name}
		switch _, there := s.Policy.Get(key); {
		case !workload.ValidName(g.Name) || seen[g.Name]:
			return refuse(workload.Errorf(workload.Invalid, "override name %.80q is invalid or duplicated", g.Name))
		case g.Override == nil && !there:
			return refuse(workload.Errorf(workload.NotFound, "there is no policy document %s", key).Hint("sluice policy get"))
		}
		seen[g.Name] = true
	}
	orders := make([]Order, len(c.Orders))
	edits := make([]config.Edit, len(c.Orders))
	for i, g := range c.Orders {
		o := Order{Name: g.Name, Override: g.Override, Index: s.Index, At: at, Actor: actor, Comment: c.Comment, Basis: s.Revision}
		if old, known := s.Order(g.Name); known {
			o.Below = old.Below
		} else if d, there := s.Policy.Get(o.Key()); there {
			o.Below = d.Override
		}
		orders[i], edits[i] = o, o.Edit()
	}
	s.putOrders(orders)
	s.Policy = s.Policy.With(edits...)
	return Result{}
}

// applyPostedOrders applies the orders that arrived through the store. An existing order that may be newer
// wins. The store has already sequenced its own orders, but none may undo a withdrawal that it has not
// seen.
func (s *State) applyPostedOrders(words []TakenOrder) {
	var orders []Order
	for _, w := range words {
		if old, _ := s.Order(w.Name); old.Index <= w.Seen || (old.Posted && old.Override != nil) {
			orders = append(orders, Order{Name: w.Name, Override: w.Override, Index: s.Index, At: cmp.Or(w.At, s.Wall), Actor: w.Actor, Comment: w.Comment, Basis: s.Revision, Posted: true})
		}
	}
	if len(orders) > 0 {
		s.putOrders(orders)
	}
}

// putOrders adds orders, or replaces those of the same names. The names must be distinct.
func (s *State) putOrders(orders []Order) {
	all := slices.Clone(s.Orders)
	for _, o := range orders {
		if i, known := s.orderAt(o.Name); known {
			all[i] = o
		} else {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b Order) int { return cmp.Compare(a.Name, b.Name) })
	s.setOrders(all)
}

// setOrders stores the orders and caches the newest index, which every session reads at every change.
func (s *State) setOrders(orders []Order) {
	s.Orders, s.newestOrder = orders, 0
	for _, o := range orders {
		s.newestOrder = max(s.newestOrder, o.Index)
	}
}

func (s *State) applyStored(c OrdersStored) Result {
	forgotten := make(map[StoredOrder]bool, len(c.Orders))
	for _, o := range c.Orders {
		forgotten[o] = true
	}
	var edits []config.Edit
	left := slices.DeleteFunc(slices.Clone(s.Orders), func(o Order) bool {
		stored := forgotten[StoredOrder{o.Name, o.Index}]
		if stored {
			edits = append(edits, edit(o.Name, o.Below))
		}
		return stored
	})
	if len(edits) > 0 {
		s.setOrders(slices.Clip(left))
		s.Policy = s.Policy.With(edits...)
	}
	return Result{}
}

// Stored is the log's copy of the store: the policy in force without the orders.
func (s *State) Stored() *config.Set {
	if len(s.Orders) == 0 {
		return s.Policy
	}
	edits := make([]config.Edit, len(s.Orders))
	for i, o := range s.Orders {
		edits[i] = edit(o.Name, o.Below)
	}
	return s.Policy.With(edits...)
}

// underOrders applies the orders on top of the stored documents, and returns the policy in force.
func (s *State) underOrders(stored *config.Set) *config.Set {
	if len(s.Orders) == 0 {
		return stored
	}
	orders := slices.Clone(s.Orders)
	edits := make([]config.Edit, len(orders))
	for i, o := range orders {
		d, _ := stored.Get(o.Key())
		orders[i].Below, edits[i] = d.Override, o.Edit()
	}
	s.Orders = orders
	return stored.With(edits...)
}

// reviveOrders clears the revision that each order is based on, because the store of a restored cluster
// may count its revisions from the start.
func (s *State) reviveOrders() {
	s.Orders = slices.Clone(s.Orders)
	for i := range s.Orders {
		s.Orders[i].Basis = 0
	}
}
