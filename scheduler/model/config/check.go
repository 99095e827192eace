package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// report takes one fault of a document at a path.
type report func(path, format string, args ...any)

// nameKey is the key that holds the document's name.
func (d *Document) nameKey() string {
	if d.Kind == KindDeviceProfile {
		return "model"
	}
	return "name"
}

// nameUnit says how the document's name is checked.
func (d *Document) nameUnit() string {
	switch d.Kind {
	case KindDeviceProfile:
		return "model"
	case KindCoin:
		return "coin"
	}
	return "name"
}

// check reports what is wrong with the document by itself.
func (d *Document) check(bad report) {
	switch {
	case d.Cluster != nil:
		if d.Name != "" && d.Name != ClusterName {
			bad("name", "the one Cluster must be named %q", ClusterName)
		}
		d.Cluster.Payout.check(bad)
		d.Cluster.checkKeepJobs(bad)
		checkAccounts(d.Cluster.Accounts, bad)
	case d.Site != nil:
		d.Site.check(bad)
	case d.Tariff != nil:
		d.Tariff.check(bad)
	case d.Calendar != nil:
		d.Calendar.check(bad)
	case d.Target != nil:
		d.Target.check(bad)
	case d.Tenant != nil:
		d.Tenant.checkSchedule(bad)
		checkAccounts(d.Tenant.Accounts, bad)
	case d.Override != nil:
		d.Override.check(bad)
	case d.Prices != nil:
		d.Prices.check(bad)
	case d.Coin != nil:
		d.Coin.check(workload.CoinName(d.Name), bad)
	case d.Pool != nil:
		if w := d.Pool.Window; w != 0 && d.Pool.Scheme != SchemePPLNS {
			bad("window", "belongs to scheme PPLNS only")
		}
	case d.Miner != nil:
		d.Miner.check(bad)
	case d.DeviceProfile != nil:
		d.DeviceProfile.check(bad)
		d.DeviceProfile.checkHardware(workload.ModelName(d.Name), bad)
	case d.Feed != nil:
		d.Feed.check(bad)
	case d.Signal != nil:
		d.Signal.check(d.Name, bad)
	case d.RoleBinding != nil:
		checkScope("scope", d.RoleBinding.Scope, bad, notNarrowing[KindRoleBinding]...)
	}
}

// notNarrowing lists the parts of a scope that a kind of document does not take.
var notNarrowing = map[Kind][]string{
	KindTarget:      {"rack", "node", "device"},
	KindRoleBinding: {"hall", "rack", "model", "node", "device"},
}

// checkScope reports parts of a scope that do not belong.
func checkScope(path string, s *Scope, bad report, without ...string) {
	if s == nil {
		return
	}
	if *s == (Scope{}) {
		bad(path, "narrows nothing: leave it out for the whole cluster")
	}
	parts := map[string]bool{"site": s.Site != "", "hall": s.Hall != "", "rack": s.Rack != "", "tenant": s.Tenant != "", "model": s.Model != "", "node": s.Node != "", "device": s.Device != ""}
	for _, w := range without {
		if parts[w] {
			bad(path+"."+w, "cannot narrow this kind of document")
		}
	}
	if s.Hall != "" && s.Site == "" {
		bad(path+".hall", "needs the site that the hall is in")
	}
	if s.Rack != "" && s.Hall == "" && !slices.Contains(without, "rack") {
		bad(path+".rack", "needs the hall that the rack is in")
	}
}

func (s *Site) check(bad report) {
	p := s.Power
	if p.Cap == 0 && len(p.Halls) == 0 && p.Cooling == nil && p.Ramp == 0 {
		bad("power", "needs a cap, cooling or halls")
	}
	checkCooling("power.cooling", p.Cooling, bad)
	halls := map[workload.HallName]bool{}
	for i, h := range p.Halls {
		at := fmt.Sprintf("power.halls[%d]", i)
		if halls[h.Name] {
			bad(at+".name", "a second hall named %q", h.Name)
		}
		halls[h.Name] = true
		if p.Cap > 0 && h.Cap > p.Cap {
			bad(at+".cap", "%s is above the site's cap %s", showWatts(h.Cap), showWatts(p.Cap))
		}
		checkCooling(at+".cooling", h.Cooling, bad)
		racks := map[workload.RackName]bool{}
		for j, r := range h.Racks {
			if racks[r.Name] {
				bad(fmt.Sprintf("%s.racks[%d].name", at, j), "a second rack named %q", r.Name)
			}
			racks[r.Name] = true
			if h.Cap > 0 && r.Cap > h.Cap {
				bad(fmt.Sprintf("%s.racks[%d].cap", at, j), "%s is above the hall's cap %s", showWatts(r.Cap), showWatts(h.Cap))
			}
		}
	}
	s.checkTransformers(bad)
	if s.BillingDay < 0 || s.BillingDay > 31 {
		bad("billingDay", "%d is no day of a month: give 1 to 31", s.BillingDay)
	}
	if q := s.EnergyQuota; q != nil && q.Amount == 0 {
		bad("energyQuota.amount", "is zero: leave the quota out, or park the site with an Override")
	}
}

func showWatts[W ~int64](w W) string {
	return showScaled(int64(w), []scale{{"GW", 9}, {"MW", 6}, {"kW", 3}, {"W", 0}})
}

func checkCooling(path string, c *Cooling, bad report) {
	switch {
	case c == nil:
	case (c.PUE != 0) == (len(c.Curve) > 0):
		bad(path, "needs either pue or curve")
	default:
		for i := 1; i < len(c.Curve); i++ {
			if c.Curve[i].Outdoor <= c.Curve[i-1].Outdoor {
				bad(fmt.Sprintf("%s.curve[%d].outdoor", path, i), "must be above the point before")
			}
		}
	}
}

func showShare(p workload.PPM) string { return showDecimal(int64(p), 4) + "%" }

func (o *Override) check(bad report) {
	checkScope("scope", o.Scope, bad)
	o.checkDevices(bad)
	n := 0
	for _, set := range []bool{o.Use != "", o.Power != nil, o.Freeze} {
		if set {
			n++
		}
	}
	if n != 1 {
		bad("", "needs exactly one of use, power and freeze")
	}
	if o.Power != nil && o.Scope != nil && (o.Scope.Model != "" || o.Scope.Tenant != "") {
		bad("scope", "power can be bounded for a site, hall, rack, node or device only")
	}
	if o.Until != 0 && o.From >= o.Until {
		bad("until", "is not after from")
	}
}

func (c *Coin) check(name workload.CoinName, bad report) {
	for i, other := range c.Merged {
		if other == name || slices.Contains(c.Merged[:i], other) {
			bad(fmt.Sprintf("merged[%d]", i), "%q would count twice", other)
		}
	}
	switch {
	case c.Hashprice != nil && (c.Difficulty == nil) != (c.Block == nil && c.Reward == nil):
		bad("hashprice", "goes with both difficulty and block, which then count the coins, or with neither")
	case c.Hashprice == nil && (c.Price == nil || c.Difficulty == nil):
		bad("", "needs feeds of price and difficulty, or one of hashprice")
	}
	if a := c.Address; a != nil {
		needs := slices.Contains(a.Formats, AddressBech32) || slices.Contains(a.Formats, AddressCashAddr)
		if needs && a.Prefix == "" {
			bad("address", "formats bech32 and cashaddr need a prefix, such as bc")
		}
		if strings.ToLower(a.Prefix) != a.Prefix {
			bad("address.prefix", "must be in lower case")
		}
	}
}

func (m *Miner) check(bad report) {
	if a := m.API; a != nil {
		switch mapped := *a != (MinerAPI{Kind: a.Kind}); {
		case (a.Kind != "") == mapped:
			bad("api", "needs either a kind, or a mapping of the answer")
		default:
			if _, err := mining.NewReader(a.Order()); err != nil {
				bad("api", "%s", err)
			}
		}
	}
	if err := mining.Check(m.Args); err != nil {
		bad("args", "%s", err)
	}
	m.checkCoinArgs(bad)
	seen := map[string]bool{}
	for i, a := range m.Algorithms {
		if seen[a] {
			bad(fmt.Sprintf("algorithms[%d]", i), "%q is given twice", a)
		}
		seen[a] = true
	}
	priced := map[string]bool{}
	for i, f := range m.DevFees {
		at := fmt.Sprintf("devFees[%d]", i)
		switch {
		case !seen[f.Algorithm]:
			bad(at+".algorithm", "%q is not one of the miner's algorithms", f.Algorithm)
		case priced[f.Algorithm]:
			bad(at+".algorithm", "%q is given twice", f.Algorithm)
		case f.Fee > 0 && m.DevFee == 0: // Only devFee tells a node how many shares may go to the developer's pool.
			bad(at+".fee", "needs a devFee above 0%%: give the highest fee there, and list the algorithms without a fee here")
		}
		priced[f.Algorithm] = true
	}
}

func (p *DeviceProfile) check(bad report) {
	if !p.describesWork() && p.Hardware == nil {
		bad("", "needs modes, training or measure")
	}
	p.checkTuning(bad)
	for i, m := range p.Modes {
		at := fmt.Sprintf("modes[%d]", i)
		if m.Hashrate == 0 {
			bad(at+".hashrate", "is zero")
		}
		if m.Power == 0 {
			bad(at+".power", "is zero")
		}
		if m.PowerCap != 0 && int64(m.Power) > m.PowerCap {
			bad(at+".power", "%s is above powerCap %s", showWatts(m.Power), showWatts(m.PowerCap))
		}
	}
	if p.Training != nil {
		for i, s := range p.Training.Steps {
			if s.Speed > workload.One {
				bad(fmt.Sprintf("training.powerSteps[%d].speed", i), "is above 1: a cap makes nothing faster")
			}
		}
	}
}

func (f *Feed) check(bad report) {
	for i, s := range f.Sources {
		n := 0
		for _, set := range []bool{s.URL != "", s.File != "", s.Value != ""} {
			if set {
				n++
			}
		}
		at := fmt.Sprintf("sources[%d]", i)
		switch {
		case n != 1:
			bad(at, "needs exactly one of url, file and value")
		case s.URL == "" && s.Path != "":
			bad(at+".path", "belongs to a url")
		case s.Value != "" && s.hasSeriesOptions():
			bad(at, "a value needs nothing else: column, where, zone and the like belong to a file or url")
		}
		s.checkKey(at, bad)
		s.checkPublic(at, f.Figure(), bad)
		if s.Every != 0 && s.Every < time.Second {
			bad(at+".every", "is below 1s")
		}
	}
	if f.Gate.Agree > len(f.Sources) {
		bad("gate.agree", "asks %d sources to agree but there are %d", f.Gate.Agree, len(f.Sources))
	}
	low, okLow := parseNumber(f.Gate.Min)
	high, okHigh := parseNumber(f.Gate.Max)
	if okLow && okHigh && low.Cmp(high) > 0 {
		bad("gate.min", "%s is above max %s", f.Gate.Min, f.Gate.Max)
	}
}
