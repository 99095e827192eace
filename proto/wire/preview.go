package wire

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// untroubledTargets are the codes of targets that are met or do not count now.
var untroubledTargets = []string{"TARGET_NOT_BINDING", "TARGET_MET", "TARGET_MET_COST", "BELOW_RESOLUTION", "TARGET_AHEAD", "TARGET_OVER", "TARGET_EMPTY"}

// DescribePlan adds the words to a plan whose figures and notes are complete.
func DescribePlan(p *pb.PolicyPlan) {
	p.Lines = PreviewLines(p)
	p.Summary = summarizePlan(p)
}

// maxEffectLines limits the effects in words. The plan's fields list all.
const maxEffectLines = 12

type previewLines []*pb.PreviewLine

func (l *previewLines) add(label, text string) *pb.PreviewLine {
	line := &pb.PreviewLine{Label: label, Text: text}
	*l = append(*l, line)
	return line
}

// PreviewLines words a policy change, the largest consequence first: orders, money, and then the details.
func PreviewLines(p *pb.PolicyPlan) []*pb.PreviewLine {
	var l previewLines
	if p.GetInert() {
		l.add("changes", "no device and no money")
	} else {
		l.addEffects(p)
		l.addMoney(p)
		l.addMoves(p)
		l.addPeriod(p)
	}
	for _, n := range p.GetNotes() {
		l.add("note", n)
	}
	for _, w := range p.GetWarnings() {
		l.add("warning", w)
	}
	return l
}

// addEffects begins with the jobs that stop, in the words that every other action has for them. An older server sends only
// the effects.
func (l *previewLines) addEffects(p *pb.PolicyPlan) {
	effects := p.GetEffects()
	if p.GetStops() != nil {
		l.addStops(p)
		effects = slices.DeleteFunc(slices.Clone(effects), stopsJobs)
	}
	for _, e := range effects[:min(len(effects), maxEffectLines)] {
		l.add(e.GetWhen(), describeEffect(e)).Code = e.GetCode()
	}
	if more := len(effects) - maxEffectLines; more > 0 {
		l.add("also", display.Count(more, "smaller effect")+"; sluice policy plan -o json lists all")
	}
}

func stopsJobs(e *pb.PlannedEffect) bool { return e.GetKind() == "job-stop" }

// isStopped reports whether the plan's effects have told of a job's stop.
func isStopped(p *pb.PolicyPlan, job string) bool {
	return slices.ContainsFunc(p.GetEffects(), func(e *pb.PlannedEffect) bool { return stopsJobs(e) && slices.Contains(e.GetJobs(), job) })
}

func (l *previewLines) addStops(p *pb.PolicyPlan) {
	for _, j := range p.GetStops().GetJobs() {
		l.add("stops", j.GetText()).Detail = describeLostTime(p, j.GetId())
	}
	if summary := p.GetStops().GetSummary(); summary != "" {
		l.add("stops", summary)
	}
}

// playedPeriod returns the period whose jobs and targets a preview tells of.
func playedPeriod(p *pb.PolicyPlan) *pb.DayCost { return cmp.Or(p.GetWeek(), p.GetTotal(), p.GetDay()) }

// describeLostTime says how much less some jobs run in the played period, or returns "".
func describeLostTime(p *pb.PolicyPlan, jobs ...string) string {
	isOther := func(d *pb.DisplacedJob) bool { return !slices.Contains(jobs, d.GetJob()) }
	displaced := slices.DeleteFunc(slices.Clone(playedPeriod(p).GetDisplaced()), isOther)
	if len(displaced) == 0 {
		return ""
	}
	return "lost time and pay: " + DescribeDisplaced(displaced, p.GetCurrency())
}

// addMoney begins with the dates, since a change for June costs nothing today.
func (l *previewLines) addMoney(p *pb.PolicyPlan) {
	cur := p.GetCurrency()
	for _, d := range p.GetDates() {
		l.add("from "+d.GetDate(), describeTargetDate(d))
	}
	told := map[string]bool{}
	for _, d := range p.GetFirstDays() {
		misleads := d.GetKnown() && d.GetCost() == 0 && p.GetWeek().GetCost() != 0
		if !told[d.GetDate()] && !misleads {
			verb := verbFor(d.GetCost())
			l.add("on "+d.GetDate(), "the change "+string(verb)+" "+verb.describe(d, cur, FirstDay))
		}
		told[d.GetDate()] = true
	}
	l.add(DescribePlanCost(p))
	if restart := p.GetTotal().GetRestartCost(); restart > 0 {
		l.add("afterwards", DescribeWarmUpCost(restart, cur))
	}
	if before, after := p.GetBefore(), p.GetAfter(); before != nil && after != nil && !p.GetUnmeasured() {
		change := func(from, to int64) string {
			if p.GetPerDay() {
				return planRate(p, from) + " -> " + planRate(p, to)
			}
			return display.PerHour(from, cur) + " -> " + display.PerHour(to, cur)
		}
		net := l.add("net", change(before.GetNet(), after.GetNet())+presentTimeSuffix(p))
		net.Detail = "revenue " + change(before.GetRevenue(), after.GetRevenue()) + "; energy " + change(before.GetEnergy(), after.GetEnergy())
		net.Minor = before.GetNet() == after.GetNet()
	}
}

func isDated(e *pb.PlannedEffect) bool { return e.GetAtMs() != 0 }

// addMoves adds the changes of use by model. They are details of the effects, which an older server does not send.
func (l *previewLines) addMoves(p *pb.PolicyPlan) {
	hasEffects := len(p.GetEffects()) > 0
	if len(p.GetMoves()) == 0 && !hasEffects {
		l.add("moves", "no device"+presentTimeSuffix(p))
	}
	for _, m := range p.GetMoves() {
		if !isStopped(p, strings.TrimPrefix(NameUse(m.GetFrom()), "job ")) {
			l.add("moves", describeMove(m)).Minor = hasEffects
		}
	}
	if n := p.GetAnywayDevices(); n > 0 {
		l.add("anyway", display.Count(n, "device")+" will do something else, with this change or without it").Minor = true
	}
}

// addDisplaced names the jobs that run less in the played period, apart from those whose stop has been told.
func (l *previewLines) addDisplaced(p *pb.PolicyPlan) {
	var running, queued []string
	for _, id := range p.GetDisplaced() {
		isQueued := func(d *pb.DisplacedJob) bool { return d.GetJob() == id && d.GetQueued() }
		switch {
		case isStopped(p, id):
		case slices.ContainsFunc(playedPeriod(p).GetDisplaced(), isQueued):
			queued = append(queued, id)
		default:
			running = append(running, id)
		}
	}
	if len(running) > 0 {
		l.add("preempts", nameJobs(running)).Detail = describeLostTime(p, running...)
	} else if !slices.ContainsFunc(p.GetEffects(), stopsJobs) {
		l.add("preempts", "no job").Minor = true
	}
	if len(queued) > 0 {
		l.add("delays", nameJobs(queued)).Detail = describeLostTime(p, queued...)
	}
}

// addPeriod adds what the played period says of jobs and targets.
func (l *previewLines) addPeriod(p *pb.PolicyPlan) {
	period := playedPeriod(p)
	l.addDisplaced(p)
	for _, t := range p.GetTargets() {
		target := l.add("target", DescribeTarget(t))
		target.Code = t.GetCode()
		target.Minor = slices.Contains(untroubledTargets, t.GetCode())
	}
	for _, t := range period.GetTargets() {
		share := l.add("share", DescribeShare(t, period.GetSampledDays() > 0))
		share.Minor = t.GetMissedMs() == 0 && period.GetSampledDays() == 0
	}
	if period.GetAssumes() != "" {
		l.add("assumes", period.GetAssumes())
	}
}

func summarizePlan(p *pb.PolicyPlan) string {
	if len(p.GetEffects()) == 0 {
		return ""
	}
	largest := p.GetEffects()[0]
	when := largest.GetWhen()
	text := strings.ToUpper(when[:1]) + when[1:] + ", " + describeEffect(largest) + "."
	cost := p.GetCostMicroPerHour()
	if cost == 0 || isDated(largest) || p.GetBelowResolution() || p.GetUnmeasured() || len(p.GetUnpriced()) > 0 {
		return text
	}
	return fmt.Sprintf("%s The change %s about %s.", text, verbFor(cost), planRate(p, max(cost, -cost)))
}

func describeMove(m *pb.PlannedMove) string {
	text := display.Count(m.GetDevices(), "device") + " " + SpellUse(m.GetFrom()) + " -> " + SpellUse(m.GetTo())
	if m.GetModel() != "" {
		text += " (" + m.GetModel() + ")"
	}
	return text
}

// DescribeTarget names a target, and says whether it is met and what it costs.
func DescribeTarget(t *pb.TargetStatus) string {
	return t.GetName() + "  " + cmp.Or(t.GetText(), display.Percent(t.GetActualPpm()))
}

// NameUse turns the API's "training" and "training job 3" into the names that people read.
func NameUse(use string) string {
	if use == string(workload.Training) {
		return "AI jobs"
	}
	return strings.TrimPrefix(use, string(workload.Training)+" ")
}

// presentTimeSuffix returns atPresent or " today" if the change also has later effects, so that a figure is
// not mistaken for a lasting one. Otherwise it returns "".
func presentTimeSuffix(p *pb.PolicyPlan) string {
	switch {
	case len(p.GetFirstDays()) > 0 || (len(p.GetDates()) == 0 && slices.ContainsFunc(p.GetEffects(), isDated)):
		return atPresent(p)
	case len(p.GetDates()) > 0:
		return " today"
	}
	return ""
}

// describeTargetDate describes a target's share and cost on a future day.
func describeTargetDate(d *pb.TargetDate) string {
	text := d.GetTarget() + "  " + d.GetText()
	if n := d.GetMovedDevices(); n > 0 {
		text += " It changes the use of " + display.Count(n, "device") + "."
	}
	return text
}

// FormatGPUHours rounds GPU time up to a tenth of an hour.
func FormatGPUHours(millis int64) string {
	return workload.Decimal(workload.MulDiv(millis, 1_000_000, workload.HourMillis, workload.Up), 1) + " GPU-h"
}

// DescribeWarmUpCost words the cost of starting the miners again.
func DescribeWarmUpCost(micro int64, cur string) string {
	return "the miners' warm-up costs " + display.Amount(micro, cur) + " more"
}

// DescribeDisplaced lists the jobs that would lose GPU time, each with the lost hours and their pay.
func DescribeDisplaced(jobs []*pb.DisplacedJob, cur string) string {
	var parts []string
	for _, d := range jobs {
		parts = append(parts, fmt.Sprintf("job %s (%s, %s)", d.GetJob(), FormatGPUHours(d.GetGpuMs()), display.Amount(d.GetPayMicro(), cur)))
	}
	return display.FirstFew(parts)
}

func describePercent(ppm int64) string { return workload.ShareInWords(workload.PPM(ppm)) }

// DescribeShare says which share a target reaches in a period, and for how long it is missed. An estimate
// comes from some days, and so cannot vouch for all.
func DescribeShare(t *pb.TargetOutcome, estimate bool) string {
	var bounds []string
	if t.GetMinPpm() >= 0 {
		bounds = append(bounds, "at least "+describePercent(t.GetMinPpm()))
	}
	if t.GetMaxPpm() >= 0 {
		bounds = append(bounds, "at most "+describePercent(t.GetMaxPpm()))
	}
	good, bad := "met", "missed"
	if t.GetPer() != "" {
		good, bad = "on track", "behind"
	}
	verdict := good + " throughout " + display.RoundedDuration(t.GetCountedMs())
	lasting := " for "
	if estimate {
		verdict, lasting = good+" on the played days; this estimate cannot tell whether it holds on all", " for about "
	}
	if t.GetMissedMs() > 0 {
		verdict = bad + lasting + display.RoundedDuration(t.GetMissedMs()) + " of " + display.RoundedDuration(t.GetCountedMs())
	}
	last := describePercent(t.GetLastPpm())
	if t.GetCount() != "" {
		last += " (" + t.GetCount() + ")"
	}
	goal := cmp.Or(t.GetGoal(), strings.Join(bounds, " and ")) // An older server names no goal.
	mean := describePercent(t.GetMeanPpm())
	return strings.TrimSpace(fmt.Sprintf("%s (%s) is %s. It averages %s and ends at %s. %s", t.GetName(), goal, verdict, mean, last, t.GetCause()))
}
