package replay

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/workload"
)

// Strategy is a way to run the fleet. All keep the policy's caps, bans, quotas and targets.
type Strategy string

const (
	Sluice    Strategy = "sluice"
	AllMining Strategy = "all_mining" // mines at any price and takes no job
	AllAI     Strategy = "all_ai"     // runs every job at any price and mines nothing
	Greedy    Strategy = "greedy"     // takes what pays best in this hour
	Threshold Strategy = "threshold"  // the same, but takes up mining only for a gain of 5 % of its gross
	Foresight Strategy = "foresight"  // Sluice, with all prices of energy and coins known beforehand
)

// Baselines are the strategies that Sluice is held against.
var Baselines = []Strategy{AllMining, AllAI, Greedy, Threshold, Foresight}

const threshold = 5 * workload.One / 100

// under returns the scene as a strategy meets it, and its rule.
func (s Scene) under(strategy Strategy) (Scene, planner.Rule) {
	rule := planner.Rule{Myopic: strategy != Sluice && strategy != Foresight, Heedless: strategy == AllMining || strategy == AllAI}
	if s.Alone {
		rule.From, rule.Until = s.From, s.Until
	}
	// Prices come converted and believed, and those of a play are never late.
	var edits []config.Edit
	for d := range s.Policy.OfKind(config.KindFeed) {
		d.Feed = &config.Feed{}
		edits = append(edits, config.Edit{Put: &d})
	}
	s.Policy = s.Policy.With(edits...)
	switch strategy {
	case AllMining:
		s.Jobs = nil
	case AllAI:
		s.Policy = s.Policy.Without(config.KindPool)
	case Threshold:
		rule.Threshold = threshold
	case Foresight:
		s.Prices.Published, rule.Yields = s.Until, s.yields()
	}
	return s, rule
}

// yields is what the fleet would gross in each hour if every device mined its best coin.
func (s Scene) yields() market.Curve {
	type kind struct {
		model workload.ModelName
		class string
	}
	counts, options := map[kind]int64{}, map[kind][]market.Option{}
	for _, d := range s.Start.Devices.Refs() { // counts: order does not matter
		k := kind{d.Model, market.DeviceClassOf(d.Device)}
		counts[k]++
		if counts[k] == 1 {
			options[k] = market.Options(s.Policy, k.model, k.class)
		}
	}
	c := market.Curve{From: market.HourOf(s.From)}
	for at := c.From; at < s.Until; at += workload.HourMillis {
		quotes, sum := market.Quotes{}, int64(0)
		for _, o := range s.Prices.at(s.Policy, at) {
			quotes[o.Feed] = market.Quote{Observation: o}
		}
		for k, n := range counts { // a sum: order does not matter
			best := workload.Rate(0)
			for _, o := range options[k] {
				if price, _, ok := market.Yield(s.Policy, o.Coin, quotes, at); ok {
					best = max(best, price.Gross(o.Hash))
				}
			}
			sum += n * int64(best)
		}
		c.Micro = append(c.Micro, sum)
	}
	return c
}
