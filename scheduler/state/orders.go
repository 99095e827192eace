package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// Order is a person's last word on one Override. It is in force from the entry on that gave
// it: a grid that calls does not wait for etcd. An order that was taken back stays, so that no
// older word revives it.
type Order struct {
	Name string `json:"name"`
	// Override is the document as ordered; nil: it was taken back.
	Override *config.Override `json:"override,omitempty"`
	Index    uint64           `json:"index"` // of the entry that gave it
	At       workload.Instant `json:"at"`    // real clock of the server that was asked
	Actor    string           `json:"actor"`
	Comment  string           `json:"comment,omitempty"`
	// Basis is the revision of the store that the log had when the order was given.
	Basis int64 `json:"basis"`
	// Below is the store's Override of the same name, before the log holds all orders.
	Below *config.Override `json:"below,omitempty"`
	// Posted says that the order came through the store.
	Posted bool `json:"posted,omitempty"`
}

// Key is the document's.
func (o Order) Key() config.Key { return config.Key{Kind: config.KindOverride, Name: o.Name} }

// Edit makes the order in a policy.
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
	// Check refuses the orders where the log has another revision of the store; 0 =
	// whatever it has.
	Check int64 `json:"check,omitempty"`
	// After refuses them where another entry gave the newest order; nil = whichever did.
	After *uint64 `json:"after,omitempty" since:"11"`
}

// GivenOrder is one of them. Without an Override the document is taken back.
type GivenOrder struct {
	Name     string           `json:"name"`
	Override *config.Override `json:"override,omitempty"`
}

// TakenOrder is a word on an Override that came through the store.
type TakenOrder struct {
	Name     string           `json:"name"`
	Override *config.Override `json:"override,omitempty"` // nil: it is taken back
	// Seen is an entry of the log that is older than the word.
	Seen    uint64           `json:"seen,omitempty"`
	At      workload.Instant `json:"at,omitempty"`
	Actor   string           `json:"actor,omitempty"` // empty: somebody wrote it by hand
	Comment string           `json:"comment,omitempty"`
}

// OrdersStored forgets orders; the store's Overrides of their names count again, if it has any.
type OrdersStored struct {
	Orders []StoredOrder `json:"orders"`
}

// StoredOrder names an order by its document and the entry that gave it, since a newer
// one may have taken its place.
type StoredOrder struct {
	Name  string `json:"name"`
	Index uint64 `json:"index"`
}

// Edition tells policies in force apart: two that have one edition are the same. The
// revision alone does not, as orders come between revisions.
type Edition struct {
	Revision int64
	Order    uint64 // the entry that gave the newest order
}

// Number is the revision that people see and check. It grows with every document and order.
func (e Edition) Number() int64 { return e.Revision + int64(e.Order) }

// Edition is that of the policy in force.
func (s *State) Edition() Edition { return Edition{s.Revision, s.newestOrder} }

// Overtaken refuses a change that was planned against another edition of the policy.
func Overtaken(number int64) *workload.Error {
	return workload.Errorf(workload.Conflict, "the policy changed after revision %d", number).Hint("plan again against the policy of now")
}

// Order returns a person's last word on an Override.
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
		return refuse(Overtaken(checked.Number()))
	}
	seen := map[string]bool{}
	for _, g := range c.Orders {
		key := config.Key{Kind: config.KindOverride, Name: g.Name}
		switch _, there := s.Policy.Get(key); {
		case !workload.ValidName(g.Name) || seen[g.Name]:
			return refuse(workload.Errorf(workload.Invalid, "%.80q names no order, or two", g.Name))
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

// takeOrders enters the words that came through the store. An order that may be newer than a
// word stands. Among themselves the store has ordered the words already, though none of them
// revives an order without having seen its end.
func (s *State) takeOrders(words []TakenOrder) {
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

// putOrders enters orders of different names in the place of those before.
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

// setOrders also notes the newest, which every session asks for at every change.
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

// underOrders is the policy in force where the store holds these documents.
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

// reviveOrders forgets what revision the orders rest on: the store that the new
// cluster finds may count from the beginning.
func (s *State) reviveOrders() {
	s.Orders = slices.Clone(s.Orders)
	for i := range s.Orders {
		s.Orders[i].Basis = 0
	}
}
