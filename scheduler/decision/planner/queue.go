package planner

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unique"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// queue is the jobs that wait, by their claims.
type queue struct {
	*base

	kins       []kin                    // the strongest claim first
	kinAt      map[workload.JobID]int   // of the jobs asked about
	asked      []workload.JobID         // ascending
	byStrength []member                 // those asked about, the strongest first
	claims     map[workload.JobID]claim // of those asked about
	owed       map[workload.JobID]bool  // within their tenants' guarantees; see guarantee.go
	// maxWidths keeps a covered job that was outbid within its guarantee. Any wider, it would lose its cover with the
	// start, be outbid again, and start again.
	maxWidths map[workload.JobID]int
	cut       bool // some that could start are not asked about
	topBid    workload.Rate

	fairShare *fairShare
	accounts  []state.Account // These own the waiting jobs; see member.account.
}

// Bounds of one round's question. A queue is asked about from its head; what
// stands behind is asked about once the head has moved.
const (
	maxAsked = workload.MaxRoundJobs // queued jobs in all
	kinSpare = 2                     // of one kind, beyond what could start
)

// kinKey is all that a decision sees of a queued job: jobs that share it are
// interchangeable but for their place in the queue.
type kinKey struct {
	tenant   workload.TenantName
	priority workload.Priority
	bid      workload.Rate
	flex     workload.PPM
	gpus     int
	perNode  int
	memory   int64
	site     workload.SiteName
	models   string
	elastic  workload.Elastic
	request  workload.Request
	limit    time.Duration
	replica  bool            // A needed replica must not stand behind the older jobs of its bid.
	bound    string          // the nodes that hold its checkpoint
	user     workload.UserID // It is set only under a limit on each user's GPUs.
}

// kin are queued jobs of one kind, the strongest claim first.
type kin struct {
	key     *kinKey
	members []member
	spec    *workload.Spec // of one of them
	asked   int            // how many, from the head, this round asks about
}

// lineup is the queued jobs by kind, in no order. newQueue takes it over.
type lineup struct {
	jobs   []*jobEntry
	kinds  []int     // as jobs
	keys   []*kinKey // by kind
	sizes  []int     // by kind
	at     map[unique.Handle[kinKey]]int
	topBid workload.Rate // of running jobs as well
}

// add puts a queued job among its kind.
func (l *lineup) add(in *base, e *jobEntry) {
	key, details := e.kind, e.kinKey
	if !e.simple {
		details = new(in.kinOf(e.job))
		key = unique.Make(*details)
	}
	i, known := l.at[key]
	if !known {
		i = len(l.sizes)
		l.at[key], l.sizes = i, append(l.sizes, 0)
		l.keys = append(l.keys, details)
	}
	l.sizes[i]++
	l.jobs, l.kinds = append(l.jobs, e), append(l.kinds, i)
	l.topBid = max(l.topBid, e.claim.bid)
}

// kins lists the kinds with the present claims of their members.
func (l *lineup) kins(in *base) []kin {
	kins, members := make([]kin, len(l.sizes)), make([]member, len(l.jobs))
	for i, size := range l.sizes {
		kins[i].key = l.keys[i]
		kins[i].members, members = members[:0:size], members[size:]
	}
	for n, e := range l.jobs {
		k := &kins[l.kinds[n]]
		k.members = append(k.members, in.newMember(e, k.key.limit))
		if k.spec == nil {
			k.spec = &e.job.Spec
		}
	}
	return kins
}

// newQueue orders the queue: jobs of one kind together, kinds by the claim of
// their head. It picks those that this round asks about: of each kind as many as
// could start if every device it may use were free, and of all kinds no more
// than a decision can weigh in good time. Each tenant has a share of those places,
// and fills it with its strongest, but each kind once before any kind twice.
func newQueue(in *base, waiting lineup, as *excluded, s *inventory) *queue {
	q := &queue{base: in, kins: waiting.kins(in), topBid: waiting.topBid}
	q.addGuarantees(as)
	for i := range q.kins {
		k := &q.kins[i]
		for n := range k.members {
			m := &k.members[n]
			if q.owed[m.id] {
				m.level = guaranteed
			}
		}
	}
	q.applyFairShare(as, s)
	for i := range q.kins {
		k := &q.kins[i]
		sortByUse(k.members)
		slices.SortFunc(k.members, stronger)
		k.spec = &k.members[0].entry.job.Spec
	}
	slices.SortFunc(q.kins, func(x, y kin) int { return stronger(x.members[0], y.members[0]) })
	q.ask(as, s)
	return q
}

func (q *queue) ask(as *excluded, s *inventory) {
	places := q.places(as, s)
	wanted, wants := q.wanted(as, s, places)
	left := workload.ShareOut(places, wants)
	asked := 0
	grant := func(k *kin, want int) {
		if want == k.asked || asked == places {
			return
		}
		more := min(want-k.asked, left[q.shareOf(k)])
		asked += more
		k.asked += more
		left[q.shareOf(k)] -= more
	}
	for i := range q.kins {
		grant(&q.kins[i], 1)
	}
	for i := range q.kins {
		grant(&q.kins[i], wanted[i])
		q.cut = q.cut || q.kins[i].asked < wanted[i]
	}
	q.kinAt = make(map[workload.JobID]int, asked)
	for i := range q.kins {
		for _, m := range q.kins[i].members[:q.kins[i].asked] {
			q.kinAt[m.id] = i
			q.asked, q.byStrength = append(q.asked, m.id), append(q.byStrength, m)
		}
	}
	slices.Sort(q.asked)
	slices.SortFunc(q.byStrength, stronger)
	q.addClaims()
}

// places returns how many queued jobs the round may ask about.
func (q *queue) places(as *excluded, s *inventory) int {
	places := maxAsked
	if !q.terms.rule.Batched {
		return places
	}
	for ci, free := range s.freeDevices(as) {
		if s.classes[ci].trainable() {
			places += free
		}
	}
	return places
}

// wanted returns how many places each kind and each share could use. It stops counting for a share that
// wants more than there are.
func (q *queue) wanted(as *excluded, s *inventory, places int) (byKind []int, byShare map[workload.TenantName]int) {
	byKind, byShare = make([]int, len(q.kins)), map[workload.TenantName]int{}
	var open []int
	for i := range q.kins {
		k := &q.kins[i]
		byKind[i] = 1
		if len(k.members) > 1 && byShare[q.shareOf(k)] <= places {
			if open == nil {
				open = q.openDevices(as, s)
			}
			byKind[i] = min(q.couldStart(k, s, open)+kinSpare, len(k.members))
			if k.key.user != "" {
				byKind[i] = min(byKind[i], q.userRoom(k.members[0].entry.job, nil)/narrowest(k.spec.Gang))
			}
		}
		byShare[q.shareOf(k)] += byKind[i]
	}
	return byKind, byShare
}

// couldStart is how many of a kind the devices that no protected job holds
// could carry, each group on its own.
func (q *queue) couldStart(k *kin, s *inventory, open []int) int {
	n, width := 0, max(narrowest(k.spec.Gang), 1)
	for _, g := range s.groups {
		if s.trainsOn(k.spec, g) {
			n += g.sum(open) / width
		}
	}
	return min(n, q.limit(k.key.tenant)/width)
}

// openDevices counts by class the devices that a queued job could have: all but
// those of jobs that nothing may preempt now.
func (q *queue) openDevices(as *excluded, s *inventory) []int {
	open := s.classSizes()
	for _, e := range q.activeJobs {
		if !as.goesOn(e) || q.preemptible(e) {
			continue
		}
		for i := range s.devicesOfJob(e) {
			open[s.units[i].class]--
		}
	}
	return open
}

// mayBeBound reports whether a job's kind can depend on more than its spec.
func mayBeBound(j *state.Job) bool {
	return j.Spec.Replica != nil || j.Spec.Checkpoint.From != "" || j.Spec.Run.HasInputs() || len(j.Attempts)+len(j.CheckpointNodes) > 0
}

func (b *base) kinOf(j *state.Job) kinKey {
	g := j.Spec.Gang
	k := kinKey{tenant: j.Spec.Tenant, priority: j.Spec.Value.Priority, bid: j.Spec.Value.Bid, flex: b.flexOf(j.Spec), gpus: g.GPUs, perNode: g.PerNode, memory: g.Memory,
		site: g.Site, limit: j.Spec.Limits.Time, replica: needed(j), request: b.requestOf(j)}
	if b.userLimit(j) > 0 {
		k.user = j.Owner()
	}
	if g.Elastic != nil {
		k.elastic = *g.Elastic
	}
	switch len(g.Models) {
	case 0:
	case 1:
		k.models = string(g.Models[0])
	default:
		names := make([]string, len(g.Models))
		for i, m := range g.Models {
			names[i] = string(m)
		}
		k.models = strings.Join(names, ",")
	}
	if !mayBeBound(j) {
		return k
	}
	if lend := j.Spec.Lending(); lend != nil {
		k.bound = "guest " + fmt.Sprint(lend.To, b.View.BoundNodes(j)) // With the gang, these decide the nodes.
		return k
	}
	if b.minimums.keeps(j.ID) || b.View.KeepsFailing(j) { // It has other GPUs than its siblings.
		k.bound = "restart " + j.ID.String()
		return k
	}
	if k.bound = b.dataKin(j); k.bound != "" {
		return k
	}
	if nodes := b.destinations(j); nodes != nil {
		k.bound = "replica " + fmt.Sprint(nodes)
		return k
	}
	if awaited := b.View.AwaitedHolders(j); len(awaited) > 0 { // It must not stand before jobs that can start.
		k.bound = "awaits " + fmt.Sprint(awaited)
		return k
	}
	if (len(j.CheckpointNodes) == 0 || !j.UsesCheckpointDir()) && !b.waitIsCheaper(j) {
		return k
	}
	if nodes, bound := b.localTo(j); bound {
		names := make([]string, len(nodes))
		for i, n := range nodes {
			names[i] = string(n)
		}
		k.bound = strings.Join(names, ",")
	}
	return k
}

// Standing is where a queued job stands among those that wait.
type Standing struct {
	Position int // in the whole queue, from 1
	Queue    int // jobs that wait for devices
	OfKind   int // position among the jobs of its kind, from 1
	Kind     int // jobs of its kind
	Asked    bool
	// These count the tenants and colleagues whose equal jobs go first, because they have used less.
	TenantsAhead, UsersAhead int
}

// Standing tells a queued job's place, by the claims of this round; ok is false
// for a job that is not in the queue, or backs off.
func (b *Board) Standing(id workload.JobID) (Standing, bool) { return b.queue.standing(id) }

func (q *queue) standing(id workload.JobID) (Standing, bool) {
	s := Standing{}
	var own member
	found := false
	for i := range q.kins {
		s.Queue += len(q.kins[i].members)
		if n := slices.IndexFunc(q.kins[i].members, func(m member) bool { return m.id == id }); n >= 0 {
			own, found = q.kins[i].members[n], true
			s.OfKind, s.Kind, s.Asked = n+1, len(q.kins[i].members), n < q.kins[i].asked
		}
	}
	if !found {
		return s, false
	}
	s.TenantsAhead, s.UsersAhead = q.sharesAhead(own)
	s.Position = 1
	for i := range q.kins {
		for _, m := range q.kins[i].members {
			if stronger(m, own) >= 0 {
				break // they are in order
			}
			s.Position++
		}
	}
	return s, true
}

// standingReason says where a queued job stands and what its claim is made of.
func (q *queue) standingReason(id workload.JobID) (workload.Reason, bool) {
	s, ok := q.standing(id)
	if !ok {
		return workload.Reason{}, false
	}
	j := q.View.Jobs.At(id)
	c := q.claimOf(&j)
	figures := []workload.Figure{workload.FigPosition.Of(int64(s.Position)), workload.FigQueueLength.Of(int64(s.Queue))}
	if s.Kind > 1 {
		figures = append(figures, workload.FigAmongItsKind.Of(int64(s.OfKind)), workload.FigAlike.Of(int64(s.Kind)))
	}
	if c.unpriced {
		figures = append(figures, workload.FigUnpriced.Of(1))
	} else if c.factor != workload.One {
		figures = append(figures, workload.FigBidCounts.Of(c.factor))
	}
	figures = append(figures, workload.FigWaited.Of(time.Duration(c.waited)*time.Millisecond))
	switch {
	case c.dated:
		figures = append(figures, workload.FigLaxity.Of(max(time.Duration(c.slack)*time.Millisecond, 0)))
	case j.Spec.Value.Deadline != 0:
		figures = append(figures, workload.FigTooLateFor.Of(j.Spec.Value.Deadline))
	}
	if s.TenantsAhead > 0 {
		figures = append(figures, workload.FigTenantsAhead.Of(int64(s.TenantsAhead)))
	}
	if s.UsersAhead > 0 {
		figures = append(figures, workload.FigUsersAhead.Of(int64(s.UsersAhead)))
	}
	if q.owed[id] && !q.terms.replicas[id] {
		figures = append(figures, workload.FigGuaranteeOf.Of(string(j.Spec.Tenant)))
	}
	return workload.Why(workload.CodeQueue, figures...), true
}

// unanswered lists the kinds with a job that no round has answered yet.
func (q *queue) unanswered() []*kin {
	var out []*kin
	for i := range q.kins {
		k := &q.kins[i]
		fresh := func(m member) bool {
			return m.level != plain || !answered(m.entry.job.Reason.Code) || q.mayAwaitRival(m.entry.job)
		}
		if slices.ContainsFunc(k.members[:k.asked], fresh) {
			out = append(out, k)
		}
	}
	return out
}

func (q *queue) memberOf(id workload.JobID) member {
	k := &q.kins[q.kinAt[id]]
	return k.members[slices.IndexFunc(k.members[:k.asked], func(m member) bool { return m.id == id })]
}

// shareOf names in whose share of a round's bounds a kind counts. Without the default limits, all kinds
// have one share.
func (b *base) shareOf(k *kin) workload.TenantName {
	if b.gate.Shared() {
		return k.key.tenant
	}
	return ""
}
