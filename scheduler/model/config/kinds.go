package config

import "strings"

// About says what a kind of document is for.
type About struct {
	For     string // For states the purpose in a sentence or two.
	Name    string // Name explains the key that names the document.
	See     string // See is a page under docs with more detail.
	Example string // Example holds valid documents.
}

// Short is the first sentence of what the kind is for, without its full stop.
func (a About) Short() string {
	first, _, _ := strings.Cut(a.For, ". ")
	return strings.TrimSuffix(first, ".")
}

// AboutKind describes a kind of policy, KindJob or KindService.
func AboutKind(kind Kind) About { return abouts[kind] }

// abouts describes every kind. Together, the examples of the policy kinds form one valid policy, which
// mines RVN and runs jobs on RTX 3080 cards.
var abouts = map[Kind]About{
	KindCluster: {
		For:  "Settings of the whole cluster: the currency, and how often devices may change their use. A cluster has at most one.",
		Name: "the fixed name of the Cluster",
		Example: `kind: Cluster
name: default
currency: USD
minDwell: 10m
maxPreemptions: 4
`},
	KindSite: {
		For:  "A place with one meter: its power limits, halls and tariff.",
		Name: "its name; each node names its site (sluice agent --site)",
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
		For:  "A supplier's bill as a list of charges: on energy, on the peak draw, on time and on promised power.",
		See:  "power/tariffs.md",
		Name: "its name, for Site.tariff",
		Example: `kind: Tariff
name: hall-1-table
currency: USD
charges:
  - {name: night, price: 0.031 USD/kWh, hours: "23:00-07:00"}
  - {name: day, price: 0.052 USD/kWh, hours: "07:00-23:00"}
  - {name: network, price: 0.011 USD/kWh}   # all charges add up
`},
	KindCalendar: {
		For: "A rule for known times: a ban on mining (forbids), a curtailment (reduce), a minimum draw (floor), or a payment for unused power (offer). " +
			"A Calendar has one of the four. It applies when from, until, annual, dates, except and window all allow. A window belongs to the day on which it begins.",
		Name: "its name, which is shown beside every device that it stops",
		See:  "power/contracts.md",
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
		For: "A minimum or maximum for one use, as a share or an amount. Finance may write these. " +
			"`sluice policy plan` shows a target's cost, now and on the days when it begins or rises. `sluice target list` shows whether it is met, and `sluice report targets` shows its past cost. " +
			"Two conflicting targets are refused, unless their tiers say which of them yields.",
		Name: "its name",
		Example: `kind: Target
name: ai-share
scope: {site: hall-1}
measure: devices
of: owned
use: training
min: 20%
# In place of min: glide: [{date: YYYY-MM-DD, min: 5%}, {date: YYYY-MM-DD, min: 20%}]
max: 60%
`},
	KindOverride: {
		For: "A temporary rule that a person sets: devices park, mine, run AI jobs, draw less, or keep their use. " +
			"`sluice gpu park`, `sluice site curtail` and `sluice cluster freeze` write these.",
		Name: "its name, which is shown beside every device that it touches",
		See:  "fleet/devices.md",
		Example: `kind: Override
name: grid-call
scope: {site: hall-1}
power: {to: 60kW}
# until: YYYY-MM-DDT18:30:00Z
reason: call from the grid operator
`},
	KindShadow: {
		For:  "A trial policy that changes nothing. The leader decides every hour under it too, and sluice plan shadow shows the money that it would have earned. There is one at most.",
		See:  "finance/targets.md",
		Name: "its name",
		Example: `kind: Shadow
name: no-noon
policy: |
  kind: Calendar
  name: noon
  forbids: [mine]
  window: {hours: "10:00-15:00"}
`},
	KindPrices: aboutPrices,
	KindCoin: {
		For:  "A coin and its mining revenue. Mining it also needs a Pool and a Miner.",
		Name: "its name, as in BTC",
		Example: `kind: Coin
name: RVN
algorithm: kawpow
hashprice: {feed: rvn-hashprice}
risk: {haircut: 8%, maxShare: 60%}
address: {format: ravencoin}
`},
	KindPool: {
		For:  "A mining pool for one coin, and the wallet that it pays.",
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
		For:  "An address that pools pay to. A typing error would pay a stranger: describe the Coin's addresses, so that Sluice checks them.",
		Name: "its name, for Pool.wallet",
		See:  "admin/security.md",
		Example: `kind: Wallet
name: treasury-rvn
coin: RVN
address: RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU
`},
	KindMiner: {
		For:  "A mining program: how it is started, and how its statistics are read.",
		Name: "its name",
		See:  "fleet/miners-and-pools.md",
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
		For:  "The rates and draw of one device model. A GPU model without a profile measures itself.",
		Name: "the model, as `sluice gpu list` shows it",
		See:  "fleet/devices.md",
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
		For:  "An owner of jobs, with its limits and prices. Jobs that name no tenant belong to the tenant named default.",
		Name: "its name, for a job's tenant",
		See:  "admin/tenants.md",
		Example: `kind: Tenant
name: research
guarantee: 8 GPU
borrow: 64 GPU
transferPrice: 1.60 USD/GPU-h
users: [{name: alice, account: alice}]
`},
	KindFeed: {
		For:  "The source of a number: a price, a difficulty, a hashprice.",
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
	KindRig:    aboutRig,
	KindRoleBinding: {
		For:  "People's rights, and the tenant that they apply to. A person with bindings has their rights, limited by the token's role. Unless the cluster requires bindings, a person without any has the token's role, and may submit for every tenant that has no bound people. Only admins change bindings.",
		See:  "admin/access.md",
		Name: "its name",
		Example: `kind: RoleBinding
name: research-people
role: submitter
subjects: [bob, carol]
scope: {tenant: research}
`},
	KindService: {
		For: "Identical jobs without end, whose number follows demand. They serve a model, or lend their nodes.",
		See: "jobs/serving.md",
		Example: `kind: Service
name: chat
job:
  gang: {gpus: 1}
  run: {command: [vllm, serve, /models/chat, --port, "{port}"]}
  value: {bid: 2 USD/GPU-h}
replicas: {min: 1, max: 8, each: 16}
serve: {load: ["vllm:num_requests_running", "vllm:num_requests_waiting"]}
`},
	KindJob: {
		For: "Work for GPUs: a command, and the devices that it needs all at once.",
		See: "start/first-job.md",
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
