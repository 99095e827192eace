// Package baseline runs the hall without Sluice, with which a replay and a running cluster compare their plans. The
// miners that earn most per kWh run first, within two limits:
//
//   - Under a cap, GPUs that get jobs keep their full power, unless miners would earn more with it than the jobs do.
//   - In the hours of a demand charge, a timer stops the miners that do not earn it.
package baseline

import (
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// Hall is a fleet at one instant, as its operator sees it. It is not safe for concurrent use.
type Hall struct {
	View   *state.View
	Policy config.Effective
	// A limit that begins between Now and CapsUntil counts already, as the draw takes time to fall.
	Now, CapsUntil workload.Instant
	Sites          map[workload.SiteName]Site
	Zones          []Zone
	Classes        []Class
	Prices         Prices

	SharesPower bool // SharesPower lets miners use the power of idle GPUs.
	GPUTimers   bool // GPUTimers gives timers also to the GPUs that mine between jobs.
	// Jobs is the load that the operator expects. If it is nil, the jobs of the last week fill it when it is first needed.
	Jobs map[GPUGroup]JobMean
}

// Site holds a site's contract and present prices.
type Site struct {
	Doc                *config.Site
	Zone               int   // Zone is decide.None if the site has no devices.
	Price, MiningPrice int64 // Both are in micro-units per kWh.
	// FixedWatts is the draw outside the classes, and FullWatts the draw with all devices at work.
	FixedWatts, FullWatts int64
	Demands               []tariff.Demand
	QuotaPeriod           workload.Window
	QuotaWh               int64
}

// Zone is a place under one cap. A negative CapW means no cap.
type Zone struct {
	Parent      int
	CapW, IdleW int64
}

// Class is a set of like devices.
type Class struct {
	Site                workload.SiteName
	Model               workload.ModelName
	Zone                int
	Devices             int64
	Idle                market.Money
	PUE                 workload.PPM
	NodeRise            int64 // NodeRise is what a working device adds to its node's draw.
	OnlyMines, RunsJobs bool
}

// Prices gives the figures that are too expensive to compute unless they are needed. Its spans ignore the grid's offers.
type Prices interface {
	// Modes lists one device's money in each way in which its class can mine, with only the levy as the price of energy.
	Modes(class int, heedBans bool) []market.Money
	// Day lists a site's spans from now to midnight, and then the earlier ones of the day.
	Day(site workload.SiteName, begin, midnight workload.Instant) *lookahead.Future
	// Period lists a site's spans in a billing period.
	Period(site workload.SiteName, period workload.Window) *lookahead.Future
}
