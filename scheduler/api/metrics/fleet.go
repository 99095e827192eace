package metrics

import (
	"context"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// Only the leader exports these fleet metrics, so that a sum over all servers counts nothing twice.
var (
	nodesDesc         = newDesc("nodes", "Nodes by whether they answer. A vacated node fell silent after its owner had drained it.", "state")
	queuedJobsDesc    = newDesc("tenant_queued_jobs", "Jobs of a tenant that wait for devices.", "tenant")
	oldestQueuedDesc  = newDesc("tenant_queue_oldest_seconds", "For how long the longest waiting job of a tenant has waited, by the market clock.", "tenant")
	drawnPowerDesc    = newDesc("power_drawn_watts", "Draw at the meter of a site, a hall or a rack.", "site", "hall", "rack")
	capDesc           = newDesc("power_cap_watts", "Present power cap of a site, hall or rack, at the meter.", "site", "hall", "rack")
	ordersDesc        = newDesc("orders_in_force", "People's orders in force, by action.", "order")
	incidentsDesc     = newDesc("incidents", "Open incidents, by kind.", "kind", "severity")
	revenueDesc       = newDesc("revenue_total", "Money earned, in units of the currency. Customers' machines have the use hosting.", "site", "use", "currency")
	costTotalDesc     = newDesc("energy_cost_total", "Money paid for energy, in units of the currency.", "site", "use", "currency")
	creditDesc        = newDesc("energy_credit_total", "Money received for drawing energy at negative prices, in units of the currency.", "site", "use", "currency")
	joulesDesc        = newDesc("energy_joules_total", "Energy drawn at the meter.", "site", "use")
	deviceSecondsDesc = newDesc("device_seconds_total", "Time of devices, by use.", "site", "use")
)

// Every label value gets a series, as an alert on a missing series never fires.
var (
	nodeStates  = []string{"heard", "silent", "fenced", "vacated"}
	orderLabels = []string{string(config.OverridePark), string(config.OverrideMine), string(config.OverrideTrain), "power", "freeze"}
)

// gaugeFunc adds one value of a gauge, with its label values, to the current scrape.
type gaugeFunc func(d *prometheus.Desc, v float64, labels ...string)

func (m *Metrics) collectNodes(gauge gaugeFunc, v *state.View) {
	count := map[string]int{}
	for _, n := range v.Nodes.All() {
		count[nodeState(v, n)]++
	}
	for _, s := range nodeStates {
		gauge(nodesDesc, float64(count[s]), s)
	}
}

func nodeState(v *state.View, n state.Node) string {
	switch {
	case n.Fenced != "" && n.Fenced == n.Boot:
		return "fenced"
	case v.Departed(&n):
		return "vacated"
	case n.Silent:
		return "silent"
	}
	return "heard"
}

// collectQueue exports each tenant's number of queued jobs and longest wait, even if none of its jobs waits.
func collectQueue(gauge gaugeFunc, v *state.View, now, wall workload.Instant) {
	type line struct {
		jobs   int
		oldest workload.Instant
	}
	queues := map[workload.TenantName]line{}
	for d := range v.Policy.OfKind(config.KindTenant) {
		queues[workload.TenantName(d.Name)] = line{oldest: now}
	}
	for _, j := range v.Jobs.All() {
		if j.Phase != workload.Queued {
			continue
		}
		since := j.Submitted
		if j.Queued > 0 {
			since = j.Queued
		}
		if j.Spec.NotBefore != 0 { // The time that the job asked for is no wait.
			since = max(since, now+j.Spec.NotBefore-wall)
		}
		q, known := queues[j.Spec.Tenant]
		if !known {
			q.oldest = now
		}
		queues[j.Spec.Tenant] = line{q.jobs + 1, min(q.oldest, since)}
	}
	for tenant, q := range queues {
		gauge(queuedJobsDesc, float64(q.jobs), string(tenant))
		gauge(oldestQueuedDesc, now.Sub(q.oldest).Seconds(), string(tenant))
	}
}

func collectCaps(gauge gaugeFunc, sums *metering.Summary, now workload.Instant) {
	for _, d := range sums.Draws(now) {
		at := []string{string(d.Site), string(d.Hall), string(d.Rack)}
		gauge(drawnPowerDesc, float64(d.Watts), at...)
		if d.CapW >= 0 {
			gauge(capDesc, float64(d.CapW), at...)
		}
	}
}

func collectOverrides(gauge gaugeFunc, v *state.View, now workload.Instant) {
	count := map[string]int{}
	for d := range v.Policy.OfKind(config.KindOverride) {
		switch o := d.Override; {
		case !o.ActiveAt(now):
		case o.Freeze:
			count["freeze"]++
		case o.Power != nil:
			count["power"]++
		default:
			count[string(o.Use)]++
		}
	}
	for _, word := range orderLabels {
		gauge(ordersDesc, float64(count[word]), word)
	}
}

func (m *Metrics) collectIncidents(ctx context.Context, gauge gaugeFunc) {
	type series struct {
		kind     incident.Kind
		severity string
	}
	count := map[series]int{}
	for _, i := range m.conf.Incidents(ctx) {
		count[series{i.Kind, i.Severity()}]++
	}
	for _, k := range incident.Kinds {
		for _, severity := range k.Severities() {
			gauge(incidentsDesc, float64(count[series{k, severity}]), string(k), severity)
		}
	}
}

// ledgerCounters exports the ledger's sums as counters. A sum can fall, for example when a price turns negative. The
// counter then stays level until the sum catches up, as Prometheus would take a fall for a restart.
type ledgerCounters struct {
	mu      sync.Mutex
	highest map[counterKey]float64
	sums    ledgerSums
}

type counterKey struct {
	desc *prometheus.Desc
	site workload.SiteName
	use  workload.UseKind
}

func (t *ledgerCounters) collect(out chan<- prometheus.Metric, source Source, currency string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var now map[counterKey]float64
	source.Book(func(b *ledger.Book) { now, t.sums = t.sums.addUp(b.Summary()) })
	if t.highest == nil {
		t.highest = map[counterKey]float64{}
	}
	for k, v := range now {
		t.highest[k] = max(t.highest[k], v)
	}
	for k, v := range t.highest {
		labels := []string{string(k.site), string(k.use)}
		if k.desc != joulesDesc && k.desc != deviceSecondsDesc {
			labels = append(labels, currency)
		}
		out <- prometheus.MustNewConstMetric(k.desc, prometheus.CounterValue, v, labels...)
	}
}

func addLedgerLines(sum map[counterKey]float64, lines []ledger.Line) {
	for _, l := range lines {
		account := accountOf(&l)
		sum[counterKey{revenueDesc, l.Site, account}] += fromMicro(int64(l.Revenue))
		sum[counterKey{costTotalDesc, l.Site, account}] += fromMicro(int64(max(l.Energy, 0)))
		sum[counterKey{creditDesc, l.Site, account}] += fromMicro(int64(max(-l.Energy, 0)))
		sum[counterKey{joulesDesc, l.Site, l.Use}] += float64(l.WattMillis) / 1000
		sum[counterKey{deviceSecondsDesc, l.Site, l.Use}] += float64(l.Millis) / 1000
	}
}

// accountOf returns the label use for a line's money. A credit joins the revenue that it lowers, as no counter is negative.
func accountOf(l *ledger.Line) workload.UseKind {
	switch kind := revenue.KindOf(l.Use, l.Coin); {
	case kind == revenue.JobAdjustments:
		return workload.Training
	case l.Tenant != "" && kind.Source() == revenue.FromHosting:
		return "hosting"
	}
	return l.Use
}
