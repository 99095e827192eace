package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const miningProfile = `{kind: DeviceProfile, model: g1, idle: 20W, modes: [{algorithm: kheavyhash, hashrate: 1GH/s, power: 200W}]}`

func miningPolicy(t *testing.T) *config.Set {
	const pool = `{kind: Pool, endpoints: ["stratum+tcp://pool.test:1"], scheme: FPPS, wallet: w, `
	const miner = `{kind: Miner, devices: [sim], args: [a], `
	return policyOfTexts(t, miningProfile, `{kind: Coin, name: KAS, algorithm: kheavyhash, hashprice: {feed: kas}}`,
		pool+`name: cheap, coin: KAS, fee: 1%}`, pool+`name: costly, coin: KAS, fee: 5%}`, pool+`name: raven, coin: RVN}`,
		pool+`name: rack, coin: KAS, scope: {site: north, hall: h, rack: r}}`,
		miner+`name: m1, algorithms: [kheavyhash]}`, miner+`name: m2, algorithms: [kheavyhash]}`, miner+`name: m3, algorithms: [kawpow]}`)
}

func TestARaterRatesEachDeviceAtItsOwnSite(t *testing.T) {
	rater := New().Rater(policy())
	expect.Equal(t, "no model", rater.Rate(&Device{}).AtMeter(100), 100)
	for site, want := range map[workload.SiteName]int64{"north": 22, "south": 20} {
		expect.Equal(t, string(site), rater.Rate(&Device{Device: gpu("a", 0), Site: site}).Rest(), want)
	}
}

func TestAnOrderKeepsThePlansPoolAndMinerWhileTheyFit(t *testing.T) {
	set := miningPolicy(t)
	for name, tc := range map[string]struct {
		edit func(*Device)
		want string
	}{
		"the plan's":          {func(d *Device) { d.Work = Work{Pool: "costly", Miner: "m2"} }, "costly m2 true"},
		"for another coin":    {func(d *Device) { d.Work = Work{Pool: "raven", Miner: "m3"} }, "cheap m1 true"},
		"an avoided pool":     {func(d *Device) { d.Avoids = []market.Avoid{{Pool: "cheap"}} }, "cheap m1 true"},
		"its own rack's pool": {func(d *Device) { d.Seat.Rack = "r" }, "rack m1 true"},
		"no longer offered":   {func(d *Device) { d.Assigned.Option = "RVN" }, "  false"},
	} {
		d := Device{Device: gpu("a", 0), Assigned: useMining}
		tc.edit(&d)
		d.setLocation(Node{Site: "north", Hall: "h"})
		o, ok := New().Rate(set, &d).Option()
		expect.Equal(t, name, fmt.Sprintf("%s %s %t", o.Pool, o.Miner, ok), tc.want)
	}
}

func TestAHashrateCountsAfterItsPoolsFee(t *testing.T) {
	set := miningPolicy(t)
	for pool, want := range map[workload.PoolName]int64{"costly": 950, "": 990} {
		d := Device{Device: gpu("a", 0), Assigned: useMining, Work: Work{Pool: pool}, Hashing: &Hashing{Hashrate: 1000}}
		got, _ := New().Rate(set, &d).Hash()
		expect.Equal(t, "pool "+string(pool), got, want)
	}
}

func TestAnASICWithoutWorkStaysAsItWasFound(t *testing.T) {
	s := New()
	s.Schema, s.Policy = Version13, policyOfTexts(t, miningProfile, strings.Replace(pricedProfile, "g1", "modeless", 1))
	found := Device{Device: workload.Device{Kind: workload.ASIC, Model: "g1"}, Assigned: useParked, Work: Work{Watts: 150}}
	found.Reason = workload.Why(workload.CodeNew)
	for name, tc := range map[string]struct {
		edit    func(*Device)
		asFound bool
		watts   int64
	}{
		"new":                {func(*Device) {}, true, 200},
		"left by a plan":     {func(d *Device) { d.Reason.Code = workload.CodeNoProfile }, true, 200},
		"parked by a person": {func(d *Device) { d.Reason.Code = workload.CodeOverride }, true, 20},
		"without a profile":  {func(d *Device) { d.Model = "x" }, true, int64(workload.ASIC.MaxWatts())},
		"offline":            {func(d *Device) { d.Use = useOffline }, true, 0},
		"without modes":      {func(d *Device) { d.Model = "modeless" }, false, 20},
		"a GPU":              {func(d *Device) { d.Kind = workload.GPU }, false, 20},
		"simulated":          {func(d *Device) { d.Sim = true }, false, 20},
		"has mined":          {func(d *Device) { d.Left = "KAS" }, false, 20},
		"mining":             {func(d *Device) { d.Assigned = useMining }, false, 150},
		"training":           {func(d *Device) { d.Assigned = useTraining }, false, 150},
	} {
		d := found
		tc.edit(&d)
		r := s.Rate(s.Policy, &d)
		expect.Equal(t, name+": as found", r.AsFound(), tc.asFound)
		expect.Equal(t, name+": watts", r.Ordered(), tc.watts)
	}
	s.Schema = Version12
	expect.Equal(t, "before version 13", s.Rate(s.Policy, &found).AsFound(), false)
}

func TestAnUnmeasuredDrawIsEstimatedFromTheHashrate(t *testing.T) {
	set := policyOfTexts(t, miningProfile)
	asic := func(d *Device) { d.Kind, d.Use = workload.ASIC, useMining }
	for name, tc := range map[string]struct {
		edit      func(*Device)
		hashing   *Hashing
		watts     int64
		estimated bool
	}{
		"an ASIC that hashes":    {asic, &Hashing{Hashrate: 1}, 150, true},
		"an ASIC that does not":  {asic, &Hashing{}, 20, true},
		"an ASIC without a rate": {asic, &Hashing{Lost: true}, 150, true},
		"parked":                 {func(*Device) {}, &Hashing{}, 20, true},
		"parked, but hashing":    {func(*Device) {}, &Hashing{Hashrate: 1}, 200, true},
		"a known defiance":       {func(d *Device) { d.Defies.Cause, d.Defies.Watts = workload.ReadOnly, 90 }, &Hashing{Hashrate: 1}, 90, true},
		"an unconfirmed stop":    {func(d *Device) { d.Use, d.Busy = useUnknown, true }, nil, 200, true},
		"without a profile":      {func(d *Device) { d.Model = "x" }, nil, int64(workload.GPU.RestWatts()), true},
		"simulated":              {func(d *Device) { d.Sim, d.Draw = true, 99 }, nil, 20, false},
		"offline":                {func(d *Device) { d.Use = useOffline }, nil, 0, false},
	} {
		d := Device{Use: useParked, Assigned: useParked, Work: Work{Watts: 150}, Hashing: tc.hashing}
		d.Kind, d.Model = workload.GPU, "g1"
		tc.edit(&d)
		watts, estimated := New().Rate(set, &d).Booked()
		expect.Equal(t, name+": watts", watts, tc.watts)
		expect.Equal(t, name+": estimated", estimated, tc.estimated)
	}
	watts, _ := New().Rate(set, &Device{}).Observed(0, -1)
	expect.Equal(t, "a measured zero", watts, 0)
}

func TestASerialChainRestsWithoutAnOrderFromVersion17(t *testing.T) {
	const measures = "{kind: DeviceProfile, model: s19, idle: 20W, measure: true}"
	for name, tc := range map[string]struct {
		version         int
		driver, profile string
		want            bool
	}{
		"a chain":                         {Version17, workload.DriverSerial, hostingSite, false},
		"a chain before":                  {Version16, workload.DriverSerial, hostingSite, true},
		"a machine":                       {Version17, workload.DriverNetMiner, hostingSite, true},
		"one whose profile only measures": {Version17, workload.DriverNetMiner, measures, true},
		"the same before":                 {Version16, workload.DriverNetMiner, measures, false},
	} {
		asic := asicWith("me.1")
		asic.Driver = tc.driver
		c := upgraded(t, tc.version, tc.profile).withASIC(asic)
		expect.Equal(t, name+": it may stay as found", c.s.Rate(c.s.Policy, c.s.Devices.Ref(asic.ID)).MayStayAsFound(), tc.want)
	}
}
