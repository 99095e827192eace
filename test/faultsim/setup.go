package faultsim

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/connect/openadr"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// setup is the truth about a cluster and its surroundings. A seed draws it, or a scenario writes it. The judges
// read it, and Sluice learns of it only through documents and reports.
type setup struct {
	began workload.Instant
	// unrest is how long faults and people's changes go on.
	unrest time.Duration
	dwell  time.Duration
	// version is that of the commands at the start.
	version int
	// drifting lets every machine's clocks run wrong.
	drifting bool
	// clockSteps sums by how much faults have set the servers' clocks.
	clockSteps time.Duration
	leaping    bool
	// alone says that the hall runs without Sluice.
	alone bool
	// slow gives some duties a longer pause, as in a large fleet.
	slow map[string]time.Duration
	// only names the duties that a long scenario needs. If it is empty, all run.
	only []string
	// onCommand hears of each command that the state has accepted.
	onCommand func(state.Command)
	features  map[feature]bool
	about     []string

	sites      []*site
	nodes      []*node
	coins      map[workload.CoinName]*coin
	pools      map[workload.PoolName]*pool
	programs   map[string]*program
	limits     []*limit
	target     *target
	budget     *budget
	services   []*service
	quotas     map[workload.TenantName]int // It has the most GPUs of each tenant that has a limit.
	guarantees map[workload.TenantName]int
	// lifetime returns how long a process runs by itself, or 0 if it runs until it is stopped.
	lifetime func(*proc) time.Duration
}

// site is a place with one meter and one bill.
type site struct {
	name workload.SiteName
	pue  float64
	// price is that of a kWh in USD.
	price series
	// peakPrice is the monthly price of a kW of the highest draw, and fee a monthly amount.
	peakPrice, fee float64
	meter          *meter
	// ramp is in watts a minute, and committed holds the judge's last looks at it.
	ramp      float64
	committed []commitment
	// events are those that the utility lists by OpenADR.
	events      []openadr.Event
	utilityDown bool
}

func defaultSetup() setup {
	return setup{
		began:   workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC)),
		version: state.SchemaVersion,
		slow: map[string]time.Duration{"prices": 10 * time.Second, "incidents": 20 * time.Second,
			"target costs": 20 * time.Second, "shadow policy": time.Minute},
		coins: defaultCoins(), pools: defaultPools(), programs: defaultPrograms(),
		quotas:     map[workload.TenantName]int{},
		guarantees: map[workload.TenantName]int{},
		onCommand:  func(state.Command) {},
		lifetime:   func(*proc) time.Duration { return 0 },
	}
}

// addSite adds a site at the flat tariff. The caller writes its document.
func (w *world) addSite(name workload.SiteName) *site {
	s := &site{name: name, pue: 1, price: constant(0.05)}
	w.sites = append(w.sites, s)
	return s
}

// addNode adds a node with a machine of each given model. After the start it joins at once.
func (w *world) addNode(id workload.NodeID, at *site, hall workload.HallName, models ...model) *node {
	n := &node{w: w, id: id, site: at, hall: hall, folders: newFolders(), boot: 1, bootedAt: -time.Hour, rate: w.drift(), skew: w.skew(10 * time.Minute),
		procs: map[reconcile.RunID]*proc{}, metas: map[reconcile.RunID]reconcile.Run{}}
	n.kept = n.skew
	for slot, m := range models {
		n.machines = append(n.machines, newMachine(n, slot, m))
	}
	w.nodes = append(w.nodes, n)
	w.after(w.latency(0, 3*time.Second), n.begin)
	return n
}

// machines lists the machines of all nodes.
func (w *world) machines() (all []*machine) {
	for _, n := range w.nodes {
		all = append(all, n.machines...)
	}
	return all
}

// maxServerSkew is how wrong a server's real clock may be set.
const maxServerSkew = time.Minute

// start founds the cluster with the policy that was written so far.
func (w *world) start() {
	if w.alone {
		w.every(countEvery, w.count)
		return
	}
	for i := range 3 {
		w.servers = append(w.servers, &server{w: w, id: fmt.Sprint("s", i+1), skew: w.skew(maxServerSkew), rate: w.drift()})
	}
	w.commit(state.Command{Actor: "s1", Raise: &state.SchemaRaised{To: w.version, New: w.version == state.SchemaVersion}})
	policy, _ := leader.Policy(w.view(), w.store.Snapshot)
	w.commit(policy)
	w.elect(w.servers[0])
	if !w.leaping {
		w.every(countEvery, w.count)
		w.every(500*time.Millisecond, w.checkNodeLimits)
	}
}

// drift draws how wrong a machine's clocks run, in ppm.
func (w *world) drift() int64 {
	const limit = 1_000_000 / reconcile.Drift
	if !w.drifting {
		return 0
	}
	return w.rng.Int64N(2*limit+1) - limit
}

// skew draws how wrong a machine's real clock is set.
func (w *world) skew(limit time.Duration) time.Duration {
	if !w.drifting {
		return 0
	}
	return w.between(-limit, limit)
}
