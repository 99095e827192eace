package scenario

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// The documents that a scenario adds have this name.
const own = "replayed"

const powerFeed, hashFeed = own + "-power", own + "-hashprice"

// monthHours is the mean month.
const monthHours = 730

func (l *loader) put(d config.Document) { l.policy = l.policy.With(config.Edit{Put: &d}) }

// place gives every node a site, and every site a document.
func (l *loader) place() {
	first := workload.SiteName(own)
	for d := range l.policy.OfKind(config.KindSite) {
		first = workload.SiteName(d.Name)
		break
	}
	for i := range l.nodes {
		n := &l.nodes[i]
		if n.Site = cmp.Or(n.Site, first); l.policy.Site(n.Site) == nil {
			l.put(config.Document{Kind: config.KindSite, Name: string(n.Site), Site: &config.Site{Zone: cmp.Or(l.Zone, "UTC"), Power: config.SitePower{Cooling: &config.Cooling{PUE: workload.One}}}})
			l.note("site %s has no document: no cap, no cooling, zone %s", n.Site, cmp.Or(l.Zone, "UTC"))
		}
	}
}

// describe gives every model a profile, and lets every miner drive the devices of a file.
func (l *loader) describe(rated map[workload.ModelName]rating) error {
	for _, model := range slices.Sorted(maps.Keys(rated)) {
		if l.policy.Profile(model) != nil {
			continue
		}
		d, words, ok := rated[model].profile(model)
		if !ok {
			return workload.Errorf(workload.Invalid, "%s: no profile describes the model %.60q", l.Fleet, model).
				Hint("give the file the columns hashrate and power, such as 100TH/s and 3050W, or give --policy a DeviceProfile")
		}
		l.put(d)
		l.note("%s has no DeviceProfile: %s", model, words)
	}
	for d := range l.policy.OfKind(config.KindMiner) {
		m := *d.Miner
		m.Devices, d.Miner = append(slices.Clone(m.Devices), "sim"), &m
		l.put(d)
	}
	return nil
}

// useHashprice lets --hashprice price the coins of SHA-256, and adds one where there is none.
func (l *loader) useHashprice() {
	l.put(config.Document{Kind: config.KindFeed, Name: hashFeed, Feed: &config.Feed{Unit: l.currency + "/TH/day",
		Sources: []config.FeedSource{{File: l.Hashprice, Column: l.HashpriceColumn}}}})
	found := false
	for d := range l.policy.OfKind(config.KindCoin) {
		if d.Coin.Algorithm == "sha256d" {
			found, d.Coin = true, &config.Coin{Algorithm: "sha256d", Hashprice: &config.FeedRef{Feed: hashFeed}, Risk: d.Coin.Risk}
			l.put(d)
		}
	}
	if found {
		return
	}
	l.put(config.Document{Kind: config.KindCoin, Name: "BTC", Coin: &config.Coin{Algorithm: "sha256d", Hashprice: &config.FeedRef{Feed: hashFeed}}})
	l.put(config.Document{Kind: config.KindPool, Name: own, Pool: &config.Pool{Coin: "BTC", Scheme: config.SchemeFPPS}})
	l.put(config.Document{Kind: config.KindMiner, Name: own, Miner: &config.Miner{Algorithms: []string{"sha256d"}, Devices: []string{"sim", "netminer", "serial"}}})
}

// contract puts --power, --demand-charge and --quota into the documents of every site.
func (l *loader) contract() error {
	if l.Power != "" {
		l.put(config.Document{Kind: config.KindFeed, Name: powerFeed, Feed: &config.Feed{Unit: l.currency + "/MWh",
			Sources: []config.FeedSource{{File: l.Power, Column: l.PowerColumn}}}})
		l.put(config.Document{Kind: config.KindTariff, Name: own, Tariff: &config.Tariff{Currency: l.currency}})
	}
	var charge *config.DemandCharge
	if l.DemandCharge != "" {
		price, currency, err := workload.ParseRate(l.DemandCharge, "kW")
		if err != nil || price < 0 || currency != l.currency {
			return workload.Errorf(workload.Invalid, "--demand-charge %q is no price of a kW in %s", l.DemandCharge, l.currency).Hint("--demand-charge '10 %s/kW'", l.currency)
		}
		charge = &config.DemandCharge{Price: config.Amount{Micro: int64(price), Currency: currency}, Per: "month"}
	}
	for d := range l.policy.OfKind(config.KindTariff) {
		t := *d.Tariff
		t.DemandCharge, d.Tariff = cmp.Or(charge, t.DemandCharge), &t
		if l.Power != "" {
			if len(t.Bands) > 0 {
				l.note("--power takes the place of the bands of Tariff/%s", d.Name)
			}
			t.Feed, t.Bands = powerFeed, nil
		}
		l.put(d)
	}
	for d := range l.policy.OfKind(config.KindSite) {
		site, most := *d.Site, l.couldDraw(workload.SiteName(d.Name))
		d.Site = &site
		if most == 0 {
			continue
		}
		if site.Tariff == "" && l.Power == "" {
			return workload.Errorf(workload.Invalid, "energy has no price at site %s", d.Name).Hint("give --power FILE, or a Site with a Tariff in --policy")
		}
		site.Tariff = cmp.Or(site.Tariff, own)
		if l.Quota != "" {
			amount, err := workload.ParseWattHours(l.Quota)
			if share, wrong := workload.ParseShare(l.Quota); wrong == nil && strings.HasSuffix(l.Quota, "%") {
				amount, err = share.Of(most*monthHours, workload.Down), nil
			}
			if err != nil || amount <= 0 {
				return workload.Errorf(workload.Invalid, "--quota %q is neither a share above 0 and up to 100%% nor an energy", l.Quota).Hint("--quota 70%% or --quota 500MWh")
			}
			site.EnergyQuota = &config.EnergyQuota{Amount: amount, Per: "month"}
			l.note("site %s may use %s MWh a month; at %s it could use %s", d.Name, workload.Decimal(amount, 1), workload.FormatWatts(most), workload.Decimal(most*monthHours, 1))
		}
		l.put(d)
	}
	return nil
}

// couldDraw is the watts of a site with every device in its hungriest use, within the site's cap.
func (l *loader) couldDraw(site workload.SiteName) (watts int64) {
	for _, n := range l.nodes {
		for _, d := range n.Devices {
			if n.Site != site {
				break
			}
			most := int64(1)
			if p := l.policy.Profile(d.Model); p != nil {
				for _, m := range p.Modes {
					most = max(most, m.Power)
				}
				if p.Training != nil && d.Trainable() {
					most = max(most, p.Training.Power)
				}
			}
			watts += market.MeterWatts(most, market.PUE(l.policy, site, n.Hall))
		}
	}
	if limit := l.policy.Site(site).Power.Cap; limit > 0 {
		watts = min(watts, limit)
	}
	return watts
}
