package config

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Amount is money as it was written: micro-units of its own currency. What it
// is per (a kWh, a GPU-hour, a month) is said by the field that holds it.
type Amount struct {
	Micro    int64  `json:"micro"`
	Currency string `json:"currency"`
}

// Cluster holds what is the same everywhere. There is at most one, and its
// name is "default". Set.Cluster fills in what it leaves out.
type Cluster struct {
	Currency    string        `json:"currency,omitempty" doc:"currency,currency,=USD,the currency of the ledger and of all amounts in the policy; it cannot change once the ledger has recorded money"`
	MaxGrace    time.Duration `json:"max_grace,omitempty" doc:"maxGrace,span,=10m,the maximum time that a job gets to save a checkpoint before it is stopped"`
	MiningLease time.Duration `json:"mining_lease,omitempty" doc:"miningLease,span,24h and for most ASICs 8d,how long nodes keep mining without contact to a server"`
	// MinDwell and Horizon go by the market clock.
	MinDwell  time.Duration  `json:"min_dwell,omitempty" doc:"minDwell,span,=10m,the minimum time that a device keeps its use before a better price may switch it, to avoid flapping; new jobs need not wait"`
	Horizon   time.Duration  `json:"horizon,omitempty" doc:"horizon,span,=1h,the payback time: a device switches its use only if that earns back the cost of switching within this time"`
	PriceHold *time.Duration `json:"price_hold,omitempty" since:"12" doc:"priceHold,span,until a new price comes,how long Sluice keeps using a coin's last price after it goes stale; the ledger marks that time as unpriced; 0s stops mining at once"`
	// MaxMoves holds back nothing that has to stop.
	MaxMoves       int     `json:"max_moves,omitempty" doc:"maxMoves,int,no limit,how many devices may change their use in one scheduling round; 0: no limit"`
	MaxPreemptions *int    `json:"max_preemptions,omitempty" doc:"maxPreemptions,int,no limit,the maximum number of running jobs that one scheduling round should preempt; targets and other limits take precedence"`
	CashFloor      *Amount `json:"cash_floor,omitempty" doc:"cashFloor,per:h,none,the minimum cash income per hour after electricity costs; it counts revenue from jobs and from coins that you sell (risk.convert is not never)"`
	SecondCloser   bool    `json:"second_closer,omitempty" doc:"secondCloser,bool,=false,require a second user to confirm the closing of a month (sluice report close)"`
	// SecondApprover lists kinds of document. What guards them, here, is guarded with them.
	SecondApprover []string `json:"second_approver,omitempty" doc:"secondApprover,enum:Calendar|Coin|DeviceProfile|Feed|Miner|Pool|RoleBinding|Signal|Site|Target|Tariff|Tenant|Wallet,none,the kinds of document whose changes need the approval of a second user (sluice policy approve); changes to the keys secondApprover and payout then need approval too"`
	Payout         *Payout  `json:"payout,omitempty" doc:"payout,,nobody signs,the key that signs the miners' wallets; nodes then mine for no other wallet, whatever a server says"`
	Bindings       string   `json:"bindings,omitempty" since:"11" doc:"bindings,enum:required|optional,required in a new cluster and optional in an upgraded one,with required, a token has no permissions without a RoleBinding, unless its role is admin or metrics, and a tenant's users see only their own tenant"`
	TenantLimits   string   `json:"tenant_limits,omitempty" since:"12" doc:"tenantLimits,enum:enforced|off,enforced in a new cluster and off in an upgraded one,with enforced, each Tenant gets the default limits once there are two Tenants besides default; a Tenant's own limits apply with either value"`
	BehaveAs       string   `json:"behave_as,omitempty" since:"13" doc:"behaveAs,enum:preview-1|preview-2|preview-3|preview-4|preview-5|preview-6|preview-7|preview-8,the release with which the cluster began,compatibility: the earlier release whose behaviour and defaults the cluster keeps, for scripts that were written for it"`
	// Retire takes the names of package legacy.
	Retire []string `json:"retire,omitempty" since:"12" doc:"retire,enum:all|root-checkpoint-dirs|cancel-signal|eager-deadlines|shared-steps|no-default-ramp|free-node-moves|operator-finance|orders-in-etcd|lenient-requests|swagger-2|unknown-places|lenient-filters|resume-by-name|first-of-array|plain-torchrun|all-attempts|no-trials|no-price-hold|fresh-folders|preview-4-columns|patient-replicas|narrow-copies|shared-cache|from-checkpoint|lasting-checkpoints|tariff-documents|untried-pools|fixed-data-shares|separate-folders|copied-environments|arrival-order|node-incidents|scaled-prices|open-hosted-gpus|whole-rigs|read-only-inputs|refused-links|required-bids|internal-hosting|fetched-environments|new-store-prefix|uncounted-versions|unix-user-queue|pip-in-home|tenant-shares|free-starts|unreserved-requests|hosted-tuning,none,compatibility switches: each entry turns off one behaviour of an earlier release in an upgraded cluster; sluice doctor names what depends on each"`

	KeepJobs        int           `json:"keep_jobs,omitempty" since:"12" doc:"keepJobs,int,10000,about how many ended jobs the servers remember, from 100 to 100000; the ledger and the history keep every job"`
	KeepCheckpoints time.Duration `json:"keep_checkpoints,omitempty" since:"12" doc:"keepCheckpoints,span,7d in a new cluster and for ever in an upgraded one,how long a checkpoint stays once its job has resumed from a later one; a job's checkpoint.keep takes precedence"`

	Accounts []string `json:"accounts,omitempty" since:"17" doc:"accounts,word,only those of your Pools,the pool accounts that your own ASICs may pay, without a worker name; Sluice reports any other, and never writes these into a machine"`

	NoJobPause bool `json:"no_job_pause,omitempty" since:"17" doc:"noJobPause,bool,=false,treat every job as if it had checkpoint.noPause"`
}

// Payout is the key of those who own the wallets. No server has its private half.
type Payout struct {
	Key    string      `json:"key" doc:"key,word,required,the public key, as sluice wallet keygen prints it"`
	Before []PayoutKey `json:"before,omitempty" doc:"before,,none,the earlier keys, newest first; their signatures let nodes switch to the current key"`
}

// PayoutKey is a key that has signed the one that followed it.
type PayoutKey struct {
	Key       string `json:"key" doc:"key,word,required,the older public key"`
	Signature string `json:"signature" doc:"signature,word,required,the older key's signature of its successor (sluice wallet sign --old-key)"`
}

// Site is one place with one meter and one time zone.
type Site struct {
	Zone        string       `json:"zone" doc:"zone,zone,required,the time zone for the days and hours of the site's tariff, calendars and energy quota"`
	Territory   string       `json:"territory,omitempty" doc:"territory,territory,none,the site's location, for calendars: a calendar for RU also applies in RU-IRK"`
	Power       SitePower    `json:"power" doc:"power,,required,the power caps of the site and of its halls and racks; give at least one of cap, cooling and halls"`
	Tariff      string       `json:"tariff,omitempty" doc:"tariff,name,none,the Tariff with the site's electricity price; without a tariff nothing is mined here"`
	BillingDay  int          `json:"billing_day,omitempty" since:"13" doc:"billingDay,int,1,the day of the month on which the meter is read and a billing month begins; peaks, tiers and monthly fees count from it"`
	EnergyQuota *EnergyQuota `json:"energy_quota,omitempty" doc:"energyQuota,,none,how much energy the site may use in a period"`
	LegalEntity string       `json:"legal_entity,omitempty" doc:"legalEntity,text,none,the company to which the site's revenue and costs belong; reports can be grouped by entity"`
	SharedPaths []string     `json:"shared_paths,omitempty" doc:"sharedPaths,path,none,directories that every node here sees: a job that saves there can resume on any node"`

	RebootASICs bool `json:"reboot_asics,omitempty" since:"14" doc:"rebootAsics,bool,=false,let nodes reboot an ASIC that is hung or has lost a hashboard"`

	Control     workload.Control `json:"control,omitempty" since:"15" doc:"control,enum:watch|power|full,full,what Sluice may do to the ASICs on the network: watch only monitors them; power also parks, wakes and throttles them; full also sets their pools"`
	ControlOf   []ControlRule    `json:"control_of,omitempty" since:"15" doc:"controlOf,,none,halls, racks and machines with another level of control; the most specific entry applies"`
	WorkerNames string           `json:"worker_names,omitempty" since:"15" doc:"workerNames,enum:keep|set,keep in a new cluster and set in an upgraded one,with keep, an ASIC that already mines for the right pool account keeps its worker name, so Sluice takes it over without a restart"`
	Adopt       string           `json:"adopt,omitempty" since:"16" doc:"adopt,enum:ask|all,ask in a new cluster and all in an upgraded one,with ask, an ASIC that appears with an unknown pool account keeps its pools until you adopt it (sluice device adopt); with all, Sluice replaces that account"`
	AdoptedMACs []string         `json:"adopted_macs,omitempty" since:"16" doc:"adoptedMacs,mac,none,the ASICs that are adopted in advance; sluice cluster init adds those whose pool accounts it has shown you"`
}

// SitePower is the site's tree of power zones: site, halls, racks.
type SitePower struct {
	Cap                   int64    `json:"cap,omitempty" doc:"cap,watts,no limit,the power cap of the site, at its meter; 0W: no limit"`
	Cooling               *Cooling `json:"cooling,omitempty" doc:"cooling,,adds nothing,the extra power draw for cooling, in halls without their own value"`
	Halls                 []Hall   `json:"halls,omitempty" doc:"halls,,none,the site's halls (rooms); each node names its own (sluice agent --hall)"`
	OwnIsolatedGeneration bool     `json:"own_isolated_generation,omitempty" doc:"ownIsolatedGeneration,bool,=false,the site generates its own power, off the grid; a Calendar may exempt such sites"`
	Ramp                  int64    `json:"ramp,omitempty" since:"11" doc:"ramp,ramp,see fleet/asic-operations.md,the ramp rate: how fast the site's power draw may rise, at the meter; by default jobs start at once, and miners add half of their full power draw each minute, but at least 60kW/min"`

	Transformers []Transformer `json:"transformers,omitempty" since:"11" doc:"transformers,,none,groups of halls or racks that share a ramp or a meter"`
}

// Transformer feeds some halls or racks, which share its ramp and its meter.
type Transformer struct {
	Name  string   `json:"name" doc:"name,name,required,the transformer's name"`
	Feeds []string `json:"feeds" doc:"feeds,word,required,the halls that the transformer feeds, or single racks as HALL/RACK"`
	Ramp  int64    `json:"ramp" doc:"ramp,ramp,no limit,how fast the power draw behind the transformer may rise, at the meter"`
}

// Hall is one cooling loop. Nodes say themselves which hall they stand in.
type Hall struct {
	Name    workload.HallName `json:"name" doc:"name,name,required,the hall's name, as the agents' flags give it"`
	Cap     int64             `json:"cap,omitempty" doc:"cap,watts,no limit,the power cap of the hall, at the meter; 0W: no limit"`
	Cooling *Cooling          `json:"cooling,omitempty" doc:"cooling,,the site's,the extra power draw for cooling in this hall"`
	Racks   []Rack            `json:"racks,omitempty" doc:"racks,,none,the hall's racks that have a power cap; each node names its own (sluice agent --rack)"`
	Ramp    int64             `json:"ramp,omitempty" since:"11" doc:"ramp,ramp,the site's alone,how fast the hall's power draw may rise, at the meter"`
}

// Rack may have a cap of its own.
type Rack struct {
	Name workload.RackName `json:"name" doc:"name,name,required,the rack's name, as the agents' flags give it"`
	Cap  int64             `json:"cap,omitempty" doc:"cap,watts,no limit,the power cap of the rack, at the meter; 0W: no limit"`
}

// Cooling gives the power usage effectiveness, in ppm (1_280_000 = 1.28): a
// constant, or a curve over the outdoor temperature.
type Cooling struct {
	PUE   workload.PPM `json:"pue,omitempty" doc:"pue,pue,none,the PUE: the power at the meter for each watt that the devices draw; give this or curve"`
	Curve []CurvePoint `json:"curve,omitempty" doc:"curve,,none,the PUE by outdoor temperature; Sluice measures no temperature yet, and uses the highest value"`
}

// CurvePoint is one point of a PUE curve; points ascend by temperature.
type CurvePoint struct {
	Outdoor int64        `json:"outdoor" doc:"outdoor,temperature,required,outdoor temperature, higher than the previous point's"` // milli-degrees Celsius
	PUE     workload.PPM `json:"pue" doc:"pue,pue,required,the PUE at that temperature"`
}

// EnergyQuota bounds the energy of a period in the site's zone.
type EnergyQuota struct {
	Amount int64  `json:"amount" doc:"amount,wattHours,required,the maximum energy in the period, at the meter"` // Wh
	Per    string `json:"per" doc:"per,enum:day|month|year,required,the period, in the site's time zone"`
}

// Activity is what a calendar forbids.
type Activity string

const (
	ActivityMine Activity = "mine"
	ActivityPool Activity = "pool" // to take part in a pool, also with devices elsewhere
)

// Calendar is a ban (Forbids), a promise to the grid or a maintenance (Reduce),
// a least draw (Floor), or a reduction that is paid but not promised (Offer), for a
// territory or one site. calendar.go says when it holds.
type Calendar struct {
	Territory string            `json:"territory,omitempty" doc:"territory,territory,every site,the calendar applies at the sites of this territory and of those within it"`
	Site      workload.SiteName `json:"site,omitempty" doc:"site,name,every site,the calendar applies at this site alone; give this or territory"`
	Forbids   []Activity        `json:"forbids,omitempty" doc:"forbids,enum:mine|pool,none,a mining ban; mine stops all mining but no jobs; pool stops all mining except for a Pool with scheme SOLO"`
	Reduce    *Reduce           `json:"reduce,omitempty" doc:"reduce,,none,a curtailment: a reduced power cap for the site, for demand response or maintenance"`
	Floor     *Floor            `json:"floor,omitempty" since:"11" doc:"floor,,none,a minimum power draw, such as for selling heat; devices mine at a loss to reach it, but power caps, bans and quotas take precedence"`
	Offer     *Offer            `json:"offer,omitempty" doc:"offer,,none,a demand response offer that pays for unused power; Sluice accepts it whenever it pays more than the devices would earn"`
	From      Date              `json:"from,omitempty" doc:"from,date,at once,the first day, in the site's time zone"`
	Until     Date              `json:"until,omitempty" doc:"until,date,for good,the last day"`
	Annual    *Annual           `json:"annual,omitempty" doc:"annual,,all year,the part of every year in which the calendar applies"`
	Window    *Window           `json:"window,omitempty" doc:"window,,at all hours,the part of the week in which the calendar applies"`
	Windows   []Part            `json:"windows,omitempty" since:"11" doc:"windows,,none,several parts of the week, in place of the days and hours of window"`
	Dates     Days              `json:"dates,omitempty" since:"11" doc:"dates,days,every day,the only days on which the calendar applies; a day may give its own hours, and otherwise uses window"`
	Except    Days              `json:"except,omitempty" since:"11" doc:"except,days,none,days on which no window begins, such as holidays"`
	Calls     *Calls            `json:"calls,omitempty" since:"11" doc:"calls,,none,makes the calendar apply only to demand response events that the grid announces; each entry of dates is one event (sluice site call)"`
	Strike    *Strike           `json:"strike,omitempty" doc:"strike,,at any price,the range of electricity prices at which the grid may curtail the site; at other prices reduce does not apply"`
	Credit    *Price            `json:"credit,omitempty" doc:"credit,credit,none,the capacity payment for the promised power, with or without a curtailment; a price per MW-h is paid during the windows; a price per MW-season is paid once per annual period, or once for the calendar's whole term"`
	Promised  int64             `json:"promised,omitempty" since:"12" doc:"promised,watts,power.cap less the bound of reduce,the power that credit pays for; a floor with a credit needs it"`
	FX        string            `json:"fx,omitempty" since:"11" doc:"fx,name,none,the Feed with the exchange rate, where credit, offer and calls pay in a currency other than the cluster's"`
	Exempt    *Exempt           `json:"exempt,omitempty" doc:"exempt,,nobody,the sites that are exempt from the calendar"`
	Reference string            `json:"reference,omitempty" doc:"reference,text,none,a free-text note on the rule's source, such as a law or contract"`
}

// Reduce bounds the site's draw: to a level, or by an amount.
type Reduce struct {
	To *int64 `json:"to,omitempty" doc:"to,watts,none,the power cap of the site; give this, by or share"`
	By *int64 `json:"by,omitempty" doc:"by,watts,none,how far to stay below power.cap; does nothing at a site without a cap"`

	Share *workload.PPM `json:"share,omitempty" since:"11" doc:"share,share,none,the power cap, as a percentage of reduce.of"`
	Of    int64         `json:"of,omitempty" since:"11" doc:"of,watts,none,the reference power for reduce.share, such as the 12-month peak on your bill"`
}

// Floor is the least that a site or one of its halls has to draw.
type Floor struct {
	Power int64             `json:"power" doc:"power,watts,required,the minimum power draw, at the meter"`
	Hall  workload.HallName `json:"hall,omitempty" doc:"hall,name,the whole site,the hall in which the minimum power draw applies"`
}

// Part is one of several windows.
type Part struct {
	Days   Weekdays `json:"days,omitempty" doc:"days,weekdays,every day,the days of the week on which the time window starts"`
	Hours  *Hours   `json:"hours,omitempty" doc:"hours,hours,the whole day,the hours of the day, by local time; they may go past midnight"`
	Months Months   `json:"months,omitempty" doc:"months,months,all year,the months in which the time window starts"`
}

// Calls are the terms on which the grid calls. A call beyond them is obeyed, and noted.
type Calls struct {
	Hours    time.Duration `json:"hours,omitempty" doc:"hours,span,no limit,the maximum total duration of curtailments in a year"`
	Count    int           `json:"count,omitempty" doc:"count,int,no limit,the maximum number of curtailments in a year"`
	YearFrom MonthDay      `json:"year_from,omitempty" doc:"yearFrom,monthDay,1 January,the first day of the contract's year"`
	Pay      *Amount       `json:"pay,omitempty" doc:"pay,per:call,nothing,the payment for each curtailment; the ledger spreads it over the curtailment's hours"`
}

// Offer pays for what a site does not draw: Pay for each kWh that it stays below
// Baseline while the calendar is active. Nothing is owed above it, so that each
// round takes the offer up or leaves it.
type Offer struct {
	Baseline int64  `json:"baseline" doc:"baseline,watts,required,the baseline power draw; the grid pays for each kWh saved below it"`
	Pay      Amount `json:"pay" doc:"pay,energyPrice,required,the payment for each saved kWh"`
	// Settlement is read by proofs alone.
	Settlement time.Duration `json:"settlement,omitempty" since:"12" doc:"settlement,span,the length of a proof's rows,the contract's settlement period; within one period, consumption above the baseline cancels out savings; 1m, 5m, 15m, 30m or 1h"`
}

// Annual is a part of every year, both days included; it may span new year.
type Annual struct {
	Start MonthDay `json:"start" doc:"start,monthDay,required,the first day"`
	End   MonthDay `json:"end" doc:"end,monthDay,required,the last day; it may be in the next year"`
}

// Window is a part of the day with the time in which a call comes ahead of it
// and in which the draw may fall.
type Window struct {
	Days   Weekdays      `json:"days,omitempty" doc:"days,weekdays,every day,the days of the week on which the time window starts"`
	Hours  *Hours        `json:"hours,omitempty" doc:"hours,hours,the whole day,the hours of the day, by local time; they may go past midnight"`
	Notice time.Duration `json:"notice,omitempty" doc:"notice,span,none,with reduce: the notice that the grid gives before a curtailment; jobs that need longer to save a checkpoint start only if they fit under the reduced power cap"`
	Ramp   time.Duration `json:"ramp,omitempty" doc:"ramp,span,=0s,with reduce or floor: how long before the window the limit starts to apply"`
}

// Strike is the band of energy prices within which the grid may call.
type Strike struct {
	Low  Amount `json:"low" doc:"low,energyPrice,required,the lowest price at which the grid may curtail the site"`
	High Amount `json:"high" doc:"high,energyPrice,required,the highest price at which the grid may curtail the site"`
}

// Exempt names who the ban does not bind.
type Exempt struct {
	OwnIsolatedGeneration bool `json:"own_isolated_generation,omitempty" doc:"ownIsolatedGeneration,bool,=false,exempts the sites with power.ownIsolatedGeneration: true"`
}

// Scope narrows a target, an override or a role; what is empty does not narrow.
type Scope struct {
	Site   workload.SiteName   `json:"site,omitempty" doc:"site,name,any,only this site"`
	Hall   workload.HallName   `json:"hall,omitempty" doc:"hall,name,any,only this hall; name its site, too"`
	Rack   workload.RackName   `json:"rack,omitempty" since:"12" doc:"rack,name,any,only this rack, in an Override or Pool; name its site and hall, too"`
	Tenant workload.TenantName `json:"tenant,omitempty" doc:"tenant,name,any,this tenant's jobs in a RoleBinding, or its machines in a Pool; not allowed in a Target or Override"`
	Model  workload.ModelName  `json:"model,omitempty" doc:"model,model,any,only devices of this model"`
	Node   workload.NodeID     `json:"node,omitempty" doc:"node,name,any,only this node"`
	Device workload.DeviceID   `json:"device,omitempty" doc:"device,device,any,only this device"`
}

// Measure is what a target counts.
type Measure string

const (
	MeasureDevices Measure = "devices"
	MeasurePower   Measure = "power"
	MeasureRevenue Measure = "revenue"
)

// Of is the whole of which a target takes its share.
type Of string

const (
	OfOwned  Of = "owned"
	OfActive Of = "active" // those in any use but parked or out of order
)

// Target is a share or an amount that a use must have at least or at most.
type Target struct {
	Scope   *Scope       `json:"scope,omitempty" doc:"scope,,everywhere,the part of the fleet in which the target applies"`
	Measure Measure      `json:"measure" doc:"measure,enum:devices|power|revenue,required,what the target counts: devices, watts at the meter, or revenue"`
	Of      Of           `json:"of" doc:"of,enum:owned|active,owned,the devices that a share of devices refers to: owned means all that can work (not broken, offline or parked by an override); active means those that are running"`
	Total   Total        `json:"total,omitempty" since:"13" doc:"total,enum:gpus|asics|devices|cap|job-gpus|miners|work|revenue,by measure and use,what the percentage refers to; a new target gets job-gpus (the GPUs that can run jobs), miners (the devices that can mine) for mining or a coin, work for power, or revenue"`
	Use     string       `json:"use" doc:"use,use,required,the use that gets the share: training (AI jobs), mining, one coin, or the jobs of one tenant"`
	Min     *Bound       `json:"min,omitempty" doc:"min,bound,none,the minimum share or amount; give this or glide"`
	Max     *Bound       `json:"max,omitempty" doc:"max,bound,none,the maximum share or amount"`
	Per     string       `json:"per,omitempty" since:"13" doc:"per,enum:day|month|year,every instant,the period over which the target must be met on average; Sluice picks the cheapest hours"`
	Glide   []GlidePoint `json:"glide,omitempty" doc:"glide,,none,a minimum that changes gradually: it moves linearly between dated points, and stays at the last one"`
	Tier    int          `json:"tier,omitempty" doc:"tier,int,=3,the priority when targets conflict: the lower number wins; at most 100"`
	From    Date         `json:"from,omitempty" doc:"from,date,at once,the first day, in the site's time zone"`
	Until   Date         `json:"until,omitempty" doc:"until,date,for good,the last day"`

	Schedule []TargetStep `json:"schedule,omitempty" since:"17" doc:"schedule,,none,the later terms, in order of date; a step changes only the bounds that it names, unless it has use"`
}

// GlidePoint is a minimum from the beginning of a day in the scope's zone.
type GlidePoint struct {
	Date Date  `json:"date" doc:"date,date,required,the day, later than the previous point's"`
	Min  Bound `json:"min" doc:"min,bound,required,the minimum share or amount on that day"`
}

// Override is a person acting now: exactly one of Use, Power and Freeze.
type Override struct {
	Scope   *Scope           `json:"scope,omitempty" doc:"scope,,everywhere,the affected devices; a tenant means the machines that this customer owns"`
	Devices DeviceList       `json:"devices,omitempty" since:"14" doc:"devices,slots,all of the scope,only these devices, sorted by node and slot; name their site in the scope"`
	Use     OverrideUse      `json:"use,omitempty" doc:"use,enum:park|mine|train,none,park stops the devices, mine keeps AI jobs off them, and train keeps mining off them; give this, power or freeze"`
	Power   *PowerTo         `json:"power,omitempty" doc:"power,,none,a power cap for the selected devices"`
	Freeze  bool             `json:"freeze,omitempty" doc:"freeze,bool,=false,the devices keep their current use, even if another use is more profitable"`
	From    workload.Instant `json:"from,omitempty" doc:"from,instant,at once,when the override begins"`
	Until   workload.Instant `json:"until,omitempty" doc:"until,instant,until deleted,when the override ends"`
	Reason  string           `json:"reason" doc:"reason,text,required,the reason, shown in the explanations of its devices"`
	Event   *Event           `json:"event,omitempty" since:"12" doc:"event,,none,the OpenADR event that caused this override; Sluice sets it"`
}

// OverrideUse is the use that an override demands.
type OverrideUse string

const (
	OverridePark  OverrideUse = "park"
	OverrideMine  OverrideUse = "mine"
	OverrideTrain OverrideUse = "train"
)

// PowerTo is a cap in watts at the meter.
type PowerTo struct {
	To int64 `json:"to" doc:"to,watts,required,the power cap for all selected devices together, at the meter"`
	// Sluice always gives its orders at once. A short ResponseTime only makes it shed other ASICs sooner for a slow one.
	ResponseTime time.Duration `json:"response_time,omitempty" since:"12" doc:"responseTime,span,none,the time that the contract allows for reaching the power cap; the signed proof checks it"`

	Fallback  *int64 `json:"fallback,omitempty" since:"12" doc:"fallback,watts,to,the power cap that the nodes enforce while the cluster has no leader; Sluice sets it in a live meter's override"`
	OtherPeak int64  `json:"other_peak,omitempty" since:"12" doc:"otherPeak,watts,0W,the peak power draw of the other loads at the meter; Sluice sets it in a live meter's override"`
}
