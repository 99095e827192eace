package config

import "strings"

// About says what a kind of document is for.
type About struct {
	For     string // in a sentence or two
	Name    string // the meaning of the key that names the document
	See     string // a page of deploy/docs that tells more
	Example string // documents that are accepted as they stand
}

// Short is the first sentence of what the kind is for, without its full stop.
func (a About) Short() string {
	first, _, _ := strings.Cut(a.For, ". ")
	return strings.TrimSuffix(first, ".")
}

// AboutKind describes a kind of policy, or KindJob.
func AboutKind(kind Kind) About { return abouts[kind] }

// abouts has every kind. The examples of all kinds of policy are one policy
// together: it mines RVN on RTX 3080 and runs jobs on them.
var abouts = map[Kind]About{
	KindCluster: {
		For:  "What is the same everywhere: the currency, and how restless the fleet may be. There is one at most.",
		Name: "the one Cluster is called so",
		Example: `kind: Cluster
name: default
currency: USD
minDwell: 10m
maxPreemptions: 4
`},
	KindSite: {
		For:  "A place with one meter: what it may draw, in which halls, and by which tariff it pays.",
		Name: "its name; a node says which site it stands in (sluice agent --site)",
		Example: `kind: Site
name: hall-1
zone: Europe/Berlin
territory: DE-BB
power:
  cap: 120kW
  halls:
    - {name: air, cap: 80kW, cooling: {pue: 1.28}}
    - {name: tank, cap: 60kW, cooling: {pue: 1.05}}
tariff: hall-1-table
energyQuota: {amount: 70MWh, per: month}
`},
	KindTariff: {
		For:  "What energy costs: a table of hours, or a feed, and what comes on top of either.",
		Name: "its name, for Site.tariff",
		Example: `kind: Tariff
name: hall-1-table
currency: USD
bands:
  - {price: 0.031 USD/kWh, days: mon-fri, hours: "23:00-07:00"}
  - {price: 0.052 USD/kWh}                  # all other hours
adders: [{name: network, price: 0.011 USD/kWh}]
`},
	KindCalendar: {
		For: "What holds at known times: a ban on mining (forbids), a promise to the grid or a maintenance (reduce), a least draw (floor), or pay for power that is left undrawn (offer). " +
			"One of the four; it holds when from, until, annual, dates, except and window all allow. A window belongs to the day on which it begins.",
		Name: "its name, which stands beside every device that it stops",
		See:  "energy.md",
		Example: `kind: Calendar
name: winter-ban
territory: DE
forbids: [mine]
annual: {start: 11-15, end: 03-15}
exempt: {ownIsolatedGeneration: true}
---
kind: Calendar
name: evening-reserve
site: hall-1
reduce: {to: 60kW}
window: {days: mon-fri, hours: "17:00-21:00", ramp: 2m}
`},
	KindTarget: {
		For: "A share of the fleet that something should have at least, or at most. Finance may write these. " +
			"`sluice policy plan` tells what one would cost, now and on the days on which it begins or asks for more, `sluice target list` whether it is met, and `sluice target history` what it has cost. " +
			"Two that cannot both hold are refused, unless their tiers say which of them yields.",
		Name: "its name",
		Example: `kind: Target
name: ai-share
scope: {site: hall-1}
measure: devices
of: owned
use: training
glide: [{date: 2026-12-01, min: 5%}, {date: 2027-03-01, min: 20%}]
max: 60%
`},
	KindOverride: {
		For: "A person who knows better, for a while: devices rest, mine, train, draw less, or go on as they are. " +
			"`sluice gpu park`, `sluice site curtail` and `sluice cluster freeze` write these.",
		Name: "its name, which stands beside every device that it touches",
		See:  "operations.md",
		Example: `kind: Override
name: grid-call
scope: {site: hall-1}
power: {to: 60kW}
until: 2026-12-01T18:30:00Z
reason: call from the grid operator
`},
	KindShadow: {
		For:  "A second policy that changes nothing. The leader decides every hour under it too, and sluice plan shadow shows the money that it would have earned. There is one at most.",
		See:  "ahead.md",
		Name: "its name",
		Example: `kind: Shadow
name: no-noon
policy: |
  kind: Calendar
  name: noon
  forbids: [mine]
  window: {hours: "10:00-15:00"}
`},
	KindCoin: {
		For:  "Something to mine, and what it earns. It is mined where a Pool, a Miner and a mode of a DeviceProfile go with it.",
		Name: "its name, as in BTC",
		Example: `kind: Coin
name: RVN
algorithm: kawpow
hashprice: {feed: rvn-hashprice}
risk: {haircut: 8%, maxShare: 60%}
address: {format: ravencoin}
`},
	KindPool: {
		For:  "Where a coin is mined, and to which wallet it pays.",
		Name: "its name",
		Example: `kind: Pool
name: example-rvn
coin: RVN
endpoints: [stratum+ssl://a.example:3333, stratum+tcp://b.example:3333]
scheme: PPLNS
window: 2h
fee: 1%
wallet: treasury-rvn
`},
	KindWallet: {
		For:  "An address that pools pay to. One wrong character pays a stranger: describe the Coin's addresses, and they are checked.",
		Name: "its name, for Pool.wallet",
		See:  "security.md",
		Example: `kind: Wallet
name: treasury-rvn
coin: RVN
address: RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU
`},
	KindMiner: {
		For:  "A mining program: how it is started, and how it is asked what it does.",
		Name: "its name",
		See:  "adding-a-miner.md",
		Example: `kind: Miner
name: trex
program: /opt/miners/t-rex
algorithms: [kawpow]
devices: [cuda]
args: [-a, "{algorithm}", -o, "{pool.endpoint}", -u, "{wallet.address}", -w, "{node}-{device.slot}", --api-bind-http, "127.0.0.1:{api.port}"]
api: {path: /summary, hashrate: "gpus[*].hashrate H/s", accepted: accepted_count, rejected: rejected_count}
devFee: 1%
`},
	KindDeviceProfile: {
		For:  "What one model does and draws. A device whose model has no profile gets no work.",
		Name: "the model, as `sluice gpu list` shows it",
		See:  "devices.md",
		Example: `kind: DeviceProfile
model: RTX 3080
modes:
  - {algorithm: kawpow, hashrate: 46.4MH/s, power: 279W}
  - {algorithm: kawpow, hashrate: 41MH/s, power: 200W, powerCap: 200W}
training: {speed: 1, power: 300W}
idle: 22W
switch: {warmup: 40s}
`},
	KindTenant: {
		For:  "Who jobs belong to: what they may use, and what they are worth. Jobs that name no tenant belong to the one named default.",
		Name: "its name, as jobs say it",
		See:  "isolation.md",
		Example: `kind: Tenant
name: research
guarantee: 8 GPU
borrow: 64 GPU
transferPrice: 1.60 USD/GPU-h
users: [{name: alice, account: alice}]
`},
	KindFeed: {
		For:  "Where a number comes from: a price, a difficulty, a hashprice.",
		Name: "its name, for coins and tariffs",
		Example: `kind: Feed
name: rvn-hashprice
sources:
  - {url: "https://prices.example/rvn", path: $.usd_mh_day, every: 5m}
  - {file: /var/lib/sluice/rvn.csv, column: usd_mh_day, zone: UTC}
unit: USD/MH/day
gate: {stale: 2h, jump: 50%}
`},
	KindSignal: aboutSignal,
	KindRoleBinding: {
		For:  "Who may do what, and for which tenant. Whom a binding names has what the bindings give, as far as the role of the token goes too; who is named by none has the role of the token, and submits for every tenant that no binding gives people to. Only admins change bindings.",
		See:  "isolation.md",
		Name: "its name",
		Example: `kind: RoleBinding
name: research-people
role: submitter
subjects: [bob, carol]
scope: {tenant: research}
`},
	KindJob: {
		For: "Work for GPUs: a command, and the devices that it needs all at once.",
		See: "first-job.md",
		Example: `kind: Job
name: train
tenant: research
gang: {gpus: 8, perNode: 4, models: [RTX 3080]}
run:
  command: [torchrun, train.py, --config, ft.yaml]
  workdir: /data/llama
checkpoint: {signal: SIGUSR1, grace: 2m, every: 30m, dir: "/data/ckpt/{job}"}
value: {bid: 2.10 USD/GPU-h}
limits: {time: 48h}
`},
}
