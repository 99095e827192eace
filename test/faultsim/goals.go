package faultsim

import (
	"math"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// figure is an amount, and how far Sluice's knowledge of it may be off.
type figure struct{ value, margin float64 }

// figureError covers the steps of Sluice's readings, and the distance of a machine from its model's figures.
const figureError = 0.07

func measured(value float64) figure { return figure{value, figureError * math.Abs(value)} }

func (f figure) plus(o figure) figure { return figure{f.value + o.value, f.margin + o.margin} }

func (f figure) times(factor float64) figure {
	return figure{f.value * factor, f.margin * math.Abs(factor)}
}

// amount is what one use of one machine adds to a sum.
type amount func(*machine, use) figure

func (a amount) times(factor float64) amount {
	return func(m *machine, u use) figure { return a(m, u).times(factor) }
}

func (a amount) plus(b amount) amount {
	return func(m *machine, u use) figure { return a(m, u).plus(b(m, u)) }
}

func (a amount) where(counts func(*machine, use) bool) amount {
	return func(m *machine, u use) figure {
		if !counts(m, u) {
			return figure{}
		}
		return a(m, u)
	}
}

// sumOf adds an amount over the fleet's present uses.
func (w *world) sumOf(a amount) (sum figure) {
	for _, m := range w.machines() {
		sum = sum.plus(a(m, m.use()))
	}
	return sum
}

func oneDevice(*machine, use) figure { return figure{value: 1} }

// meterWatts returns the watts of a use at the meter, once it is warm.
func meterWatts(m *machine, u use) figure {
	watts := m.idle
	if u.job != nil {
		watts = m.train
	} else if u.works() {
		watts = m.steady(m.n.w.coins[u.coin].algorithm).watts
	}
	f := measured(watts)
	f.value += float64(m.device.NodeDraw.While(u.works()))
	if m.unmeasured(u) {
		f.margin = float64(valueIf(u.works(), m.kind.MaxWatts(), 50)) - watts
	}
	return f.times(m.n.site.pue)
}

// unmeasured reports whether Sluice can know nothing of a use's draw, and must allow for the most of its kind.
func (m *machine) unmeasured(u use) bool {
	w := m.n.w
	if w.state.Policy.Profile(m.name) != nil {
		return false
	}
	for _, r := range w.state.Readings[m.name] {
		if (!u.works() && r.Algorithm == "") || (u.coin != "" && r.Algorithm == w.coins[u.coin].algorithm && r.Hashrate > 0) {
			return false
		}
	}
	return u.job == nil
}

// deviceRevenue returns what a use earns in an hour, in USD.
func deviceRevenue(m *machine, u use) figure {
	switch {
	case u.job != nil:
		return figure{value: m.priceFor(u.job.Spec)}
	case u.works():
		income, _ := m.margin(u.coin)
		return measured(income)
	}
	return figure{}
}

// goal is a rule as a sum over all machines that should be high.
type goal struct {
	name   string
	amount amount
	// slack is how far the sum may fall.
	slack float64
	// A plan is better if its sum is higher by more than enough. That is infinite while the rule is kept.
	enough float64
	// change returns the cost of giving a machine another use. It may be nil.
	change func(*machine, use) float64
	// backsOff says that the goal stops no job which has resumed lately.
	backsOff bool
}

// tiny is more than the rounding error of a sum.
const tiny = 1e-9

// keep returns a goal whose sum must not fall.
func keep(name string, a amount) goal { return goal{name: name, amount: a, enough: math.Inf(1)} }

// raise returns a goal whose sum should be as high as it can.
func raise(name string, a amount) goal { return goal{name: name, amount: a} }

// atLeast returns a goal whose sum should reach a bound.
func (w *world) atLeast(name string, a amount, bound float64) goal {
	sum := w.sumOf(a)
	if sum.value+sum.margin < bound-tiny {
		return raise(name, a)
	}
	g := keep(name, a)
	g.slack = max(sum.value-sum.margin-bound, 0)
	return g
}

// gain returns the least by which another use of a machine raises the sum.
func (g goal) gain(m *machine, u use) float64 {
	present := m.use()
	if u == present {
		return 0
	}
	from, to := g.amount(m, present), g.amount(m, u)
	gain := to.value - from.value
	ranElsewhere := u.job != nil && len(u.job.Attempts) > 0 // Sluice expects the draw that it had on its last GPUs.
	if from != to || ranElsewhere {                         // Else one job draws as much as another.
		gain -= from.margin + to.margin
	}
	if g.change != nil {
		gain -= g.change(m, u)
	}
	return gain
}

// firstImproved returns the first goal that some gains clearly serve, unless they may harm a goal before it.
func firstImproved(goals []goal, gains []float64) *goal {
	for i := range goals {
		if gains[i] < -goals[i].slack-tiny {
			return nil
		}
		if gains[i] > goals[i].enough+tiny {
			return &goals[i]
		}
	}
	return nil
}

// goals lists the rules in the order of the manual's "What goes first". Bans limit each machine's choices.
func (w *world) goals() []goal {
	steering := slices.Concat(w.floorGoals(), w.targetGoals())
	if w.target.isQuota() {
		steering = slices.Concat(w.targetGoals(), w.floorGoals())
	}
	for i := range steering {
		steering[i].backsOff = true
	}
	return slices.Concat(w.capGoals(), w.quotaGoals(), steering, w.guaranteeGoals(), w.ownWorkGoals(), w.peakGoals(), []goal{w.netGoal()})
}

func (l *limit) draw() amount {
	return amount(meterWatts).where(func(m *machine, _ use) bool { return l.covers(m.n) })
}

func (w *world) capGoals() (goals []goal) {
	for _, l := range w.limits {
		if l.kind == noticeLimit {
			g := w.atLeast(l.name, l.slowDraw().times(-1), -float64(l.watts))
			g.enough = math.Inf(1)
			goals = append(goals, g)
		}
		if !l.caps() || !l.has(w.now) {
			continue
		}
		g := w.atLeast(l.name, l.draw().times(-1), -float64(l.watts))
		if l.metered() { // The controller keeps a reserve for the other load.
			g = keep(l.name, g.amount)
		}
		goals = append(goals, g)
	}
	return goals
}

func (w *world) quotaGoals() (goals []goal) {
	for _, tenant := range sorted(w.quotas) {
		gpus := amount(oneDevice).where(func(_ *machine, u use) bool { return u.job != nil && u.job.Spec.Tenant == tenant })
		goals = append(goals, w.atLeast("the limit of "+string(tenant), gpus.times(-1), -float64(w.quotas[tenant])))
	}
	return goals
}

func (w *world) floorGoals() (goals []goal) {
	for _, l := range w.limits {
		if l.kind == floorLimit && l.has(w.now) {
			g := w.atLeast(l.name, l.draw(), float64(l.watts))
			if g.enough == 0 {
				g.change = halfOfAJobsDraw
			}
			goals = append(goals, g)
		}
	}
	return goals
}

// halfOfAJobsDraw returns what a missed floor must gain by stopping the machine's job.
func halfOfAJobsDraw(m *machine, _ use) float64 {
	return valueIf(m.trains(), meterWatts(m, m.use()).value/2, 0)
}

// guaranteeGoals asks for each job that fits its tenant's guarantee: running jobs first, and then the oldest.
func (w *world) guaranteeGoals() (goals []goal) {
	used := map[workload.TenantName]int{}
	for _, phase := range []workload.Phase{workload.Active, workload.Queued} {
		for _, id := range w.state.JobIDs() {
			j := w.state.Jobs.Ref(id)
			if tenant := j.Spec.Tenant; j.Phase == phase && used[tenant]+widthOf(j) <= w.guarantees[tenant] {
				used[tenant] += widthOf(j)
				gpus := amount(oneDevice).where(func(_ *machine, u use) bool { return u.job == j })
				goals = append(goals, raise("the guarantee of "+string(tenant), gpus))
			}
		}
	}
	return goals
}

func widthOf(j *state.Job) int {
	if j.Phase == workload.Active {
		a, _ := j.Current()
		return len(a.Devices)
	}
	return narrowest(j.Spec.Gang)
}

// peakGoals keep money from raising a draw that has a demand charge. The scenarios of bills judge such a rise.
func (w *world) peakGoals() (goals []goal) {
	for _, s := range w.sites {
		if s.peakPrice > 0 {
			goals = append(goals, keep("the peak", (&limit{site: s}).draw().times(-1)))
		}
	}
	return goals
}

func (w *world) netGoal() goal {
	net := func(m *machine, u use) figure {
		price := m.n.site.price(w.now) + valueIf(w.under(offerLimit, m.n), offerPay, 0)
		return deviceRevenue(m, u).plus(meterWatts(m, u).times(-price / 1000))
	}
	g := goal{name: "the net", amount: net, enough: heldShare * w.turnover(), change: switchCost}
	g.backsOff = len(w.floorGoals()) > 0 // The floor may have restarted the job.
	return g
}

// defaultWarmUp is the start that Sluice assumes until it has measured one.
var defaultWarmUp = map[workload.DeviceKind]time.Duration{workload.GPU: time.Minute, workload.ASIC: 3 * time.Minute}

// switchCost returns what a change loses once: a miner's start, and a job's unsaved work. An hour must repay it.
func switchCost(m *machine, to use) float64 {
	cost := deviceRevenue(m, to).value * max(m.warmUp, defaultWarmUp[m.kind]).Hours()
	if from := m.use(); from.job != nil {
		lost := m.n.w.now - m.proc.began + from.job.Spec.Checkpoint.Grace + time.Minute
		cost += deviceRevenue(m, from).value * lost.Hours()
	}
	return cost
}
