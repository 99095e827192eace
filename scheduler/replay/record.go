package replay

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/workload"
)

// Past is the life of a simulated cluster, from its first command on.
type Past struct {
	Scene   // Start and Past stay empty.
	Nodes   []state.NodeRegistered
	Service *Service
	// Changes are further commands, in ascending order. Each is logged in the first step from its At on.
	Changes []state.Command
	// Actor is the person who applies the policy and submits the work.
	Actor string
}

// Record plays a past, and passes each command that its leader would have committed to log. A server that
// applies them has the history, state and books of that time. log must not keep the command.
//
// No process outlives a play, so the last commands cancel the jobs that are still open.
func Record(past Past, log func(state.Command) error) error {
	past.service = past.Service
	p := newPlay(past.Scene, planner.Rule{})
	p.s = state.New()
	p.recording = &recording{log: log, actor: past.Actor, changes: past.Changes}
	p.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	policy := state.PolicyChanged{Revision: 1, Documents: p.Policy}
	for d := range p.Policy.All() {
		policy.Words = append(policy.Words, config.Word{Key: d.Key(), Actor: past.Actor, Comment: "the simulated hall"})
	}
	p.do(state.Command{Policy: &policy})
	for i := range past.Nodes {
		p.do(state.Command{Node: &past.Nodes[i]})
	}
	if err := p.run(func() error { return nil }); err != nil {
		return err
	}
	p.recordDraw()
	p.logSpans()
	p.cancelOpenJobs()
	return p.err
}

// recording is what a play needs to write a log.
type recording struct {
	log     func(state.Command) error
	actor   string
	changes []state.Command // These are still to come.
	draws   proof.Recorder
	logged  workload.Instant // The draw is in the log up to this instant.
}

// spansEvery is how often a recording logs the draw.
const spansEvery = 24 * workload.HourMillis

// sign names the actor who gives such a command.
func (r *recording) sign(c state.Command) state.Command {
	actor := "scheduler"
	switch {
	case c.Submit != nil || c.Cancel != nil || c.Service != nil:
		actor = r.actor
	case c.Node != nil:
		actor = "node/" + string(c.Node.Node)
	case c.Events != nil:
		actor = "node/" + string(c.Events.Node)
	}
	c.Actor = cmp.Or(c.Actor, actor)
	return c
}

// recordChanges logs the changes whose time has come.
func (p *play) recordChanges() {
	for r := p.recording; r != nil && len(r.changes) > 0 && r.changes[0].At <= p.now; r.changes = r.changes[1:] {
		p.do(r.changes[0])
	}
}

// recordRound logs what a leader logs beside the plan: the gain, and the status of the targets.
func (p *play) recordRound(r *planner.Round, plan *state.Plan) {
	if r == nil {
		return
	}
	if p.recording == nil {
		p.countTargets(r)
		return
	}
	base := *plan.Baseline
	base.Gain, base.Compared = r.Gain(), true
	plan.Baseline = &base
	if p.targetsStand(r) {
		return
	}
	if c, due := leader.Targets(r.Board.View, r, p.now); due {
		p.do(c)
	}
}

// countTargets logs the shares from which the planner paces the target of a period.
func (p *play) countTargets(r *planner.Round) {
	if !p.Policy.HasPeriodTarget() {
		return
	}
	if c, due := leader.UnpricedTargets(r.Board.View, r, p.now); due {
		p.do(c)
	}
}

// targetsStand reports whether every target is slack, at no cost and at the share that the log has for today.
// Pricing such targets again would take as long as all rounds together.
func (p *play) targetsStand(r *planner.Round) bool {
	const slack = string(decide.TargetNotBinding)
	for _, t := range r.Targets() {
		logged := p.s.Targets[t.Name].Now
		if logged == nil || logged.Peaks != nil || t.Code != slack || logged.Code != slack || logged.Reached != t.ShareNow() || p.now >= logged.Ends {
			return false
		}
	}
	return true
}

// recordBaseline logs the baseline of a round whose plan has changed nothing.
func (p *play) recordBaseline(plan *state.Plan) {
	if p.recording != nil && plan.Baseline != nil && *plan.Baseline != p.s.Book.Base {
		p.do(state.Command{Quotes: &state.QuotesObserved{Baseline: plan.Baseline}})
	}
}

// recordDraw samples the draw of every site and hall, as the leader's meter does.
func (p *play) recordDraw() {
	r := p.recording
	if r == nil {
		return
	}
	sums := map[state.Place]proof.Sample{}
	for id, do := range p.s.Book.Open.All() { // The order does not matter for sums.
		for _, place := range slices.Compact([]state.Place{{Site: do.Site}, {Site: do.Site, Hall: p.s.Devices.Ref(id).Hall}}) {
			sum := sums[place]
			sum.Place, sum.Source = place, state.FromSimulated
			sum.Watts += do.Watts
			if do.Use.Kind == workload.Mining {
				sum.Mining += do.Watts
				if !market.Solo(p.Policy, do.Coin) {
					sum.Pooled += do.Watts
				}
			}
			sums[place] = sum
		}
	}
	samples := slices.SortedFunc(maps.Values(sums), func(a, b proof.Sample) int {
		return cmp.Or(cmp.Compare(a.Site, b.Site), cmp.Compare(a.Hall, b.Hall))
	})
	r.draws.Look(p.now, workload.HourMillis, samples, nil)
	if p.now-r.logged >= spansEvery {
		p.logSpans()
	}
}

func (p *play) logSpans() {
	p.recording.logged = p.now
	if spans := p.recording.draws.Take(true); len(spans) > 0 {
		p.do(state.Command{Metered: &state.PowerMetered{Spans: spans}})
	}
}

func (p *play) cancelOpenJobs() {
	for _, id := range p.s.JobIDs() {
		if j := p.s.Jobs.At(id); !j.Phase.Final() {
			a, _ := j.Current()
			p.do(state.Command{Cancel: &state.JobCancelled{Job: id, By: p.recording.actor}})
			p.obey(a.Devices)
		}
	}
}
