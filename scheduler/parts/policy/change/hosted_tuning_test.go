package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/upgrade"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

const hostingPolicy = `{kind: Site, name: north, zone: UTC, power: {cap: 1MW}, control: %s}
---
{kind: Feed, name: f, unit: USD/MH/day, sources: [{value: 1}]}
---
{kind: Coin, name: BTC, algorithm: sha256d, hashprice: {feed: f}}
---
{kind: Coin, name: RVN, algorithm: kawpow, hashprice: {feed: f}}
---
{kind: Wallet, name: w, coin: BTC, address: host}
---
{kind: Pool, name: btc, coin: BTC, endpoints: ["stratum+tcp://127.0.0.1:3333"], scheme: FPPS, wallet: w}
---
{kind: Pool, name: acme, coin: BTC, endpoints: ["stratum+tcp://127.0.0.1:3333"], scheme: FPPS, wallet: w, scope: {tenant: acme}}
---
{kind: Pool, name: rvn, coin: RVN, endpoints: ["stratum+tcp://127.0.0.1:3334"], scheme: FPPS, wallet: w, scope: {tenant: acme}}
---
{kind: Miner, name: steer, program: sluice, algorithms: [sha256d], devices: [netminer], args: [agent, steer]}
---
{kind: Miner, name: rex, algorithms: [kawpow], devices: [cuda], args: [mine]}
---
{kind: Tenant, name: acme, machines: [{node: a}], prices: [{energy: 0.07 USD/kWh}]}
---
{kind: Tenant, name: bolt, machines: [{node: b}], prices: [{energy: 0.07 USD/kWh}]}`

// hostingView has two ASICs and a GPU of acme, an ASIC of bolt, and one of the host.
func hostingView(t *testing.T, control, profile string) *state.View {
	v := viewWith(t, strings.TrimSuffix(fmt.Sprintf(hostingPolicy, control)+"\n---\n"+profile, "\n---\n"))
	for _, id := range []workload.DeviceID{"a/0", "a/1", "a/2", "b/0", "own/0"} {
		d := workload.Device{ID: id, Kind: workload.ASIC, Model: "S21", Driver: workload.DriverNetMiner, Algorithm: "sha256d"}
		if id == "a/2" {
			d = workload.Device{ID: id, Kind: workload.GPU, Model: "card", Driver: "nvml"}
		}
		devices := append(v.Nodes.At(id.Node()).Devices, id)
		v.Nodes.Put(id.Node(), state.Node{ID: id.Node(), Site: "north", Agent: state.SchemaVersion, Devices: devices})
		v.Devices.Put(id, state.Device{Device: d, Node: id.Node(), Site: "north"})
	}
	policy := v.Policy
	v.Policy = policy.With() // Another Set makes the view look for the owners.
	return v.WithOwners(policy)
}

// upgradedHostingView is a hostingView whose cluster lets a model's tuning reach customers' machines.
func upgradedHostingView(t *testing.T, control, profile string) *state.View {
	v := hostingView(t, control, profile)
	enact(t, v, "{kind: Cluster, name: default, currency: USD, behaveAs: preview-8}")
	return v
}

func tunedS21(tuning string) string {
	return "{kind: DeviceProfile, model: S21, measure: true, tuning: [" + tuning + "]}"
}

func TestTuningThatReachesCustomersNamesThem(t *testing.T) {
	const (
		sets    = "DeviceProfile/S21 sets powerCap 2800W on customers' machines: "
		all     = "2 machines of acme, 1 machine of bolt"
		byEntry = "; to leave them out, name one of your own devices in each entry of tuning, as in tuning[device=ID]"
		byMode  = "; to leave them out, put a mode without these settings first, as they run only the first mode"
		low     = "{algorithm: sha256d, hashrate: 170TH/s, power: 2800W, powerCap: 2800W}"
		high    = "{algorithm: sha256d, hashrate: 200TH/s, power: 3500W}"
		plain   = "{kind: DeviceProfile, model: S21, measure: true}"
		modes   = "{kind: DeviceProfile, model: S21, idle: 25W, modes: [%s, %s]}"
		site    = "{kind: Site, name: north, zone: UTC, power: {cap: 1MW}, control: power}"
		tenant  = "{kind: Tenant, name: cole, prices: [{energy: 0.07 USD/kWh}], %s}"
	)
	tuned, day := tunedS21("{powerCap: 2800W}"), string(nthDay(9))
	for name, c := range map[string]struct{ control, before, edit, want string }{
		"a new power limit":     {"full", "", tuned, sets + all + byEntry},
		"another power limit":   {"full", tunedS21("{powerCap: 3000W}"), tuned, sets + all + byEntry},
		"a removed power limit": {"full", tuned, plain, "DeviceProfile/S21 no longer sets powerCap 2800W on customers' machines: " + all},
		"the same power limit":  {"full", tuned, tunedS21("{powerCap: 2800W, fan: 50%}"), ""},
		"the host's machine":    {"full", "", tunedS21("{device: own/0, powerCap: 2800W}"), ""},
		"a customer's machine":  {"full", "", tunedS21("{device: b/0, powerCap: 2800W}"), sets + "1 machine of bolt" + byEntry},
		"a first mode":          {"full", "", fmt.Sprintf(modes, low, high), sets + all + byMode},
		"a second mode":         {"full", "", fmt.Sprintf(modes, high, low), ""},
		"watched machines":      {"watch", "", tuned, ""},
		"more control":          {"watch", tuned, site, sets + all + byEntry},
		"a contract":            {"full", tuned, fmt.Sprintf(tenant, "machines: [{node: own}]"), sets + "1 machine of cole" + byEntry},
		"a contract, untuned":   {"full", "", fmt.Sprintf(tenant, "machines: [{node: own}]"), ""},
		"a later contract": {"full", tuned, fmt.Sprintf(tenant, "schedule: [{from: "+day+", machines: [{node: own}]}]"),
			sets + "1 machine of cole, from " + day + byEntry},
		"a GPU": {"full", "", "{kind: DeviceProfile, model: card, measure: true, tuning: [{clocks: {coreOffset: 150MHz}, fan: 70%}]}",
			"DeviceProfile/card sets coreOffset 150MHz, fan 70% on customers' machines: 1 machine of acme" + byEntry},
	} {
		t.Run(name, func(t *testing.T) {
			v := upgradedHostingView(t, c.control, c.before)
			change, err := Parse(v, "", c.edit, nil)
			expect.NoError(t, err)
			expect.Equal(t, "notes", strings.Join(change.TuningNotes(v, identity.Caller{}), "\n"), c.want)
		})
	}
}

func TestTuningNotesNameOnlyTheCallersTenants(t *testing.T) {
	v := upgradedHostingView(t, "full", "")
	change, err := Parse(v, "", tunedS21("{powerCap: 2800W}"), nil)
	expect.NoError(t, err)
	got := strings.Join(change.TuningNotes(v, identity.Caller{Tenants: []workload.TenantName{"bolt"}}), "\n")
	if !strings.Contains(got, "1 machine of bolt") || strings.Contains(got, "acme") {
		t.Errorf("got %q, want only the machine of bolt", got)
	}
}

func TestANoteNamesEverySettingAndOnlyAlgorithmsThatDiffer(t *testing.T) {
	all := nodeplan.Tuning{PowerCap: 200, Fan: 70}
	all.Clocks.Core = 1400
	all.Clocks.Memory = 5000
	all.Clocks.CoreOffset = 100
	all.Clocks.MemoryOffset = -500
	expect.Equal(t, "equal settings", describeTunings(map[string]nodeplan.Tuning{"a": all, "b": all}),
		"powerCap 200W, core 1400MHz, memory 5000MHz, coreOffset 100MHz, memoryOffset -500MHz, fan 70%")
	expect.Equal(t, "different ones", describeTunings(map[string]nodeplan.Tuning{"a": {Fan: 70}, "b": {PowerCap: 200}}),
		"fan 70% for a and powerCap 200W for b")
}

func TestOnlyItsOwnEntryTunesACustomersMachine(t *testing.T) {
	for tuning, want := range map[string]string{
		"{powerCap: 2800W}": "",
		"{powerCap: 2800W}, {device: b/0, powerCap: 3000W}": "DeviceProfile/S21 sets powerCap 3000W on customers' machines: 1 machine of bolt; " +
			"to leave them out, remove the entries of tuning that name them",
	} {
		v := hostingView(t, "full", "")
		change, err := Parse(v, "", tunedS21(tuning), nil)
		expect.NoError(t, err)
		expect.Equal(t, "the notes for "+tuning, strings.Join(change.TuningNotes(v, identity.Caller{}), "\n"), want)
	}
}

func TestTheSwitchListsTheCustomersThatAModelsTuningReaches(t *testing.T) {
	for tuning, want := range map[string][]string{
		"{powerCap: 2800W}": {"model S21 of tenant acme", "model S21 of tenant bolt"},
		"{powerCap: 2800W}, {device: b/0, powerCap: 3000W}": {"model S21 of tenant acme"},
		"{fan: 80%}": nil, // No ASIC takes a fan speed from Sluice.
	} {
		v := upgradedHostingView(t, "full", tunedS21(tuning))
		expect.Equal(t, "the users under "+tuning, upgrade.Users(v, legacy.HostedTuning, v.At), want)
	}
}
