package config

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Coin is something to mine. What its work earns comes either from a feed of
// the hashprice, or from feeds of price and difficulty with the block's terms.
type Coin struct {
	Algorithm  string   `json:"algorithm" doc:"algorithm,word,required,its mining algorithm, spelt as in Miner and DeviceProfile"`
	Hashprice  *FeedRef `json:"hashprice,omitempty" doc:"hashprice,,none,the income of a unit of hashrate; give this, or price, difficulty and block; if all are given, hashprice decides, and the others count and value the coins"`
	Price      *FeedRef `json:"price,omitempty" doc:"price,,none,the price of one coin"`
	Difficulty *FeedRef `json:"difficulty,omitempty" doc:"difficulty,,none,how hard a block is to find"`
	Block      *Block   `json:"block,omitempty" doc:"block,,none,the reward for a block; a coin with price and difficulty but no block is not mined"`
	Risk       Risk     `json:"risk,omitzero" doc:"risk,,none,risks that the price does not show"`
	Address    *Address `json:"address,omitempty" doc:"address,,any text passes,how the addresses of its wallets are checked"`
}

// FeedRef names a feed.
type FeedRef struct {
	Feed string `json:"feed" doc:"feed,name,required,the Feed with the number"`
}

// Block turns a difficulty into work and a block into coins.
type Block struct {
	Reward              int64 `json:"reward" doc:"reward,decimal,required,coins for a block"` // millionths of a coin
	HashesPerDifficulty int64 `json:"hashes_per_difficulty,omitempty" doc:"hashesPerDifficulty,int,=4294967296,hashes that a block takes at difficulty 1"`
}

// Hashes are those that a block takes at difficulty 1.
func (b *Block) Hashes() int64 {
	if b.HashesPerDifficulty == 0 {
		return 1 << 32
	}
	return b.HashesPerDifficulty
}

// Risk is what the price of a coin does not say.
type Risk struct {
	Haircut  workload.PPM  `json:"haircut,omitempty" doc:"haircut,share,=0%,the discount on every estimate of its revenue"`
	MaxShare *workload.PPM `json:"max_share,omitempty" doc:"maxShare,share,no limit,the most of all mining revenue that it should bring"`
	Convert  string        `json:"convert,omitempty" doc:"convert,enum:never|hourly|daily|weekly|monthly,none,how often you sell it; Sluice lowers its estimates by the price's recent movement over half that time; with never, the coin does not count for Cluster.cashFloor"`
}

// AddressFormat names a check of wallet addresses.
type AddressFormat string

const (
	AddressBech32      AddressFormat = "bech32"      // bech32 or bech32m with the prefix
	AddressBase58Check AddressFormat = "base58check" // four bytes of double SHA-256
	AddressCashAddr    AddressFormat = "cashaddr"    // prefix:payload with its own checksum
	AddressAny         AddressFormat = "any"
)

// Address says how a coin's addresses are checked.
type Address struct {
	Formats []AddressFormat `json:"formats" doc:"format,enum:bitcoin|bitcoin-cash|litecoin|dogecoin|ravencoin|zcash|ethereum|monero|kaspa|ergo|bech32|base58check|cashaddr|any,required,the address formats, each named after a coin or shared by several; an address must match one"`
	Prefix  string          `json:"prefix,omitempty" doc:"prefix,word,none,how an address of bech32 or cashaddr begins"`
}

// Scheme is how a pool pays.
type Scheme string

const (
	SchemeFPPS  Scheme = "FPPS"
	SchemePPS   Scheme = "PPS"
	SchemePPLNS Scheme = "PPLNS"
	SchemeSOLO  Scheme = "SOLO"
)

// Pool is where a coin is mined.
type Pool struct {
	Coin      workload.CoinName `json:"coin" doc:"coin,coin,required,the Coin that it pays in"`
	Endpoints []string          `json:"endpoints" doc:"endpoints,endpoint,required,its addresses; the first that works is used, and an ASIC gets as many as it has slots"`
	Scheme    Scheme            `json:"scheme" doc:"scheme,enum:FPPS|PPS|PPLNS|SOLO,required,how it pays; decisions count a share's average income, which is the same under each scheme; only SOLO can be mined while pools are forbidden"`
	Window    time.Duration     `json:"window,omitempty" doc:"window,span,none,the PPLNS window, for information only: the pool still pays for shares after a miner leaves"`
	Fee       workload.PPM      `json:"fee,omitempty" doc:"fee,share,=0%,the pool's fee; Sluice uses the cheapest pool for a coin"`
	Wallet    string            `json:"wallet" doc:"wallet,name,required,the Wallet that it pays to"`
	Scope     *Scope            `json:"scope,omitempty" since:"11" doc:"scope,,everywhere,the devices that mine for it; of several pools for a coin the narrowest scope counts before the fee"`
	Share     workload.PPM      `json:"share,omitempty" since:"11" doc:"share,share,all,about this share of those devices mines for it, always the same ones; the others use the next pool"`
}

// Wallet is where a coin's payouts go.
type Wallet struct {
	Coin      workload.CoinName `json:"coin" doc:"coin,coin,required,the Coin that it holds"`
	Address   string            `json:"address" doc:"address,word,required,where pools send the money"`
	Signature string            `json:"signature,omitempty" doc:"signature,word,none,the signature of the payout key over the address and the endpoints of all pools that pay to it (sluice wallet sign); needed where Cluster has a payout key"` // base64
	Miners    []string          `json:"miners,omitempty" since:"11" doc:"miners,word,none,the miners that the signature covers, each with a digest of its program and arguments; sluice wallet sign writes them"`
}

// Miner is one entry of the miner catalogue.
type Miner struct {
	Version    string           `json:"version,omitempty" doc:"version,word,none,its release; measured rates are valid for one release only"`
	Program    string           `json:"program,omitempty" doc:"program,word,the document's name,path or name of the program on the nodes"`
	SHA256     string           `json:"sha256,omitempty" doc:"sha256,sha256,any file,digest of the program; nodes start no other file"`
	Algorithms []string         `json:"algorithms" doc:"algorithms,word,required,its algorithms, spelt as in Coin"`
	Devices    []string         `json:"devices" doc:"devices,enum:cpu|cuda|netminer|opencl|serial|sim,required,the kinds of device that it drives"`
	Args       []string         `json:"args" doc:"args,arg,required,its arguments, with placeholders such as {pool.endpoint} and {wallet.address}"` // with the placeholders of package workload/mining
	API        *MinerAPI        `json:"api,omitempty" doc:"api,,as xmrig,how the agent reads its statistics"`
	DevFee     workload.PPM     `json:"dev_fee,omitempty" doc:"devFee,share,=0%,the share that it mines for its developer; Sluice uses the cheapest miner that fits"`
	Isolation  workload.Profile `json:"isolation,omitempty" doc:"isolation,enum:open|sealed|strict|training,strict,the isolation profile of its process"`
}

// MinerAPI says how a miner is asked for its figures: a known kind, or a
// mapping of its answer; see workload.MinerAPI.
type MinerAPI struct {
	Kind      string `json:"kind,omitempty" doc:"kind,word,none,a known API, practice or xmrig; give this or the keys below"`
	Transport string `json:"transport,omitempty" doc:"transport,enum:http|tcp,=http,the protocol of the API"`
	Path      string `json:"path,omitempty" doc:"path,text,none,the path to request over http, such as /summary"`
	Send      string `json:"send,omitempty" doc:"send,text,none,the line that is sent over tcp"`
	Format    string `json:"format,omitempty" doc:"format,enum:json|pairs,=json,the form of its answer"`
	Hashrate  string `json:"hashrate,omitempty" doc:"hashrate,text,not known,the expression for the hashrate, with its unit"`
	Accepted  string `json:"accepted,omitempty" doc:"accepted,text,not known,the expression for the accepted shares"`
	Rejected  string `json:"rejected,omitempty" doc:"rejected,text,not known,the expression for the rejected shares"`
	Stale     string `json:"stale,omitempty" doc:"stale,text,not known,the expression for the late shares"`
	Work      string `json:"work,omitempty" doc:"work,text,not known,the expression for the hashes behind the accepted shares, with their unit"`
	Power     string `json:"power,omitempty" doc:"power,text,not known,the expression for the draw, with its unit"`
	Uptime    string `json:"uptime,omitempty" doc:"uptime,text,not known,the expression for the time since the start, with its unit"`
	Pool      string `json:"pool,omitempty" doc:"pool,text,not known,the expression for the time connected to a pool, with its unit"`
}

// Order is the same as nodes are told it; nil of nil.
func (a *MinerAPI) Order() *workload.MinerAPI {
	if a == nil {
		return nil
	}
	o := workload.MinerAPI(*a)
	return &o
}

// DeviceProfile is what one model does: its document's name is the model.
type DeviceProfile struct {
	Modes    []Mode           `json:"modes,omitempty" doc:"modes,,none,the ways in which it can mine"`
	Training *TrainingProfile `json:"training,omitempty" doc:"training,,none,its figures for training; without it no job runs on it"`
	Idle     int64            `json:"idle" doc:"idle,watts,required,the draw of a resting device"` // watts at the board when parked
	// Hottest is the temperature, in milli-degrees Celsius, at which a node stops
	// mining, and mining alone, on a device by itself; 0 leaves it to the last
	// resort, the agent's own limit (--hot-gpu, --hot-asic), which cuts off all work.
	Hottest int64   `json:"hottest,omitempty" doc:"hottest,temperature,the agent's limit,the temperature at which a device stops mining; jobs continue"`
	Switch  *Switch `json:"switch,omitempty" doc:"switch,,none,the cost of changing its use"`
	Parts   bool    `json:"parts,omitempty" since:"11" doc:"parts,bool,=false,the MIG instances and shares of this GPU take jobs, each with its fraction of this profile's speed and power"`
}

// Mode is one way to mine: hashrate in milli-hashes/s, watts at the board.
type Mode struct {
	Algorithm string `json:"algorithm" doc:"algorithm,word,required,its algorithm, spelt as in Coin"`
	Hashrate  int64  `json:"hashrate" doc:"hashrate,hashrate,required,the hashrate, before fees"`
	Power     int64  `json:"power" doc:"power,watts,required,the draw of one device"`
	PowerCap  int64  `json:"power_cap,omitempty" doc:"powerCap,watts,not set,the power limit that is set on the device"` // 0 = none
	Clocks    Clocks `json:"clocks,omitzero" since:"11" doc:"clocks,,not set,the clocks that are set on a GPU while it mines, and restored afterwards"`
}

// Clocks are settings of a GPU in MHz; see workload.Clocks.
type Clocks struct {
	Core         int64 `json:"core,omitempty" doc:"core,clock,not set,the core clock is locked to this"`
	Memory       int64 `json:"memory,omitempty" doc:"memory,clock,not set,the memory clock is locked to this"`
	CoreOffset   int64 `json:"core_offset,omitempty" doc:"coreOffset,clockOffset,not set,the offset of the core clock at each voltage"`
	MemoryOffset int64 `json:"memory_offset,omitempty" doc:"memoryOffset,clockOffset,not set,the offset of the memory's transfer rate, as the driver for Linux counts it"`
}

// TrainingProfile gives speed relative to the reference device, in ppm.
type TrainingProfile struct {
	Speed workload.PPM `json:"speed" doc:"speed,factor,required,speed for jobs, with 1 for your reference model; a bid of 1 USD/GPU-h is worth this much here"`
	Power int64        `json:"power" doc:"power,watts,required,the draw of one device that runs a job"`
	Steps []PowerStep  `json:"power_steps,omitempty" doc:"powerSteps,,none,speeds under lower power limits; if a site's cap binds, Sluice slows all its jobs when that earns more than running fewer"`
}

// PowerStep is the speed, relative to the device's own, under a power cap.
type PowerStep struct {
	Cap   int64        `json:"cap" doc:"cap,watts,required,the power limit"`
	Speed workload.PPM `json:"speed" doc:"speed,factor,required,the speed under that limit; 1 is the unlimited speed"`
}

// Switch is what a change of use costs.
type Switch struct {
	Warmup time.Duration `json:"warmup,omitempty" doc:"warmup,span,=0s,how long a miner takes to reach its hashrate"`
}

// Tenant is who jobs belong to.
type Tenant struct {
	Guarantee      int                   `json:"guarantee,omitempty" doc:"guarantee,gpus,=0 GPU,devices that its jobs get before any bid, and keep"`
	Borrow         int                   `json:"borrow,omitempty" doc:"borrow,gpus,=0 GPU,devices that it may use beyond the guarantee; with guarantee and borrow both 0 there is no limit"`
	Budget         *Amount               `json:"budget,omitempty" doc:"budget,per:month,no limit,the spending limit of its jobs in a calendar month; a job that could exceed it waits, and running jobs continue"`
	TransferPrice  *Amount               `json:"transfer_price,omitempty" doc:"transferPrice,per:GPU-h,nothing,the value of its jobs that have no bid"`
	Users          []User                `json:"users,omitempty" doc:"users,,none,the accounts that its jobs may use on the nodes"`
	Isolation      workload.Profile      `json:"isolation,omitempty" doc:"isolation,enum:open|sealed|strict|training,=training,the isolation profile of its jobs; a job may tighten it"`
	Mounts         []string              `json:"mounts,omitempty" since:"11" doc:"mounts,text,all that its account can reach,the folders of the nodes that its containers may mount, with :ro after read-only folders; [none] allows no mount"`
	Reaches        []workload.TenantName `json:"reaches,omitempty" since:"11" doc:"reaches,name,none,the tenants whose jobs its jobs may reach over the network; both tenants must name each other"`
	RegistrySecret string                `json:"registry_secret,omitempty" since:"11" doc:"registrySecret,name,the node's own credentials,the tenant's secret with which nodes pull its images: a config.json as docker login writes it"`
	Machines       []Machines            `json:"machines,omitempty" since:"11" doc:"machines,,none,the devices that it owns; they mine for the pools whose scope names the tenant"`
}

// Machines are the devices that fit all keys of an entry.
type Machines struct {
	Site workload.SiteName `json:"site,omitempty" doc:"site,name,any,at this site"`
	Hall workload.HallName `json:"hall,omitempty" doc:"hall,name,any,in this hall; name its site, too"`
	Rack workload.RackName `json:"rack,omitempty" doc:"rack,name,any,in this rack; name its hall, too"`
	Node workload.NodeID   `json:"node,omitempty" doc:"node,name,any,of this node"`
	MACs []string          `json:"macs,omitempty" doc:"macs,mac,any,with one of these MACs"`
}

// User maps a name of run.user to an account of the nodes. A job of a tenant runs
// as nobody else. Root has to be said of an account that is root's, by whatever
// name.
type User struct {
	Name    string `json:"name" doc:"name,word,required,the name that a job gives in run.user"`
	Account string `json:"account" doc:"account,word,required,the account on the nodes that it then runs as"`
	Root    bool   `json:"root,omitempty" doc:"root,bool,=false,must be true if that account is root"`
}

// User finds who a job's run.user is.
func (t *Tenant) User(name string) (User, bool) {
	if t == nil {
		return User{}, false
	}
	i := slices.IndexFunc(t.Users, func(u User) bool { return u.Name == name })
	if i < 0 {
		return User{}, false
	}
	return t.Users[i], true
}

// Feed is where a number comes from.
type Feed struct {
	Sources  []FeedSource `json:"sources" doc:"sources,,required,the sources of the number; Sluice uses the first that answers, unless gate.agree asks for more"`
	Currency string       `json:"currency,omitempty" doc:"currency,currency,none,the currency of its number; a foreign currency needs fx"`
	Unit     string       `json:"unit,omitempty" doc:"unit,feedUnit,a price for one coin,the unit of the number; for an exchange rate, the pair in either order: the number is the price of the other currency, expressed in currency"`
	FX       string       `json:"fx,omitempty" doc:"fx,name,none,the Feed that converts its prices into the currency of the cluster: that Feed's currency gives the direction of the rate; without a fresh rate the price is not known"`
	Via      string       `json:"via,omitempty" since:"11" doc:"via,name,none,for an exchange rate whose pair lacks the currency of the cluster: the Feed with the second step, such as EUR/USD for a rate of EUR/GBP"`
	Gate     Gate         `json:"gate,omitzero" doc:"gate,,none,the checks that a value must pass"`
}

// FeedSource is one of URL, File and Value. The keys from Column on say of a series
// what its publisher does not write into it; see package feed.
type FeedSource struct {
	URL     string            `json:"url,omitempty" doc:"url,url,none,an address that answers with a number or a series; {yyyy} {mm} and {dd} in it stand for today; give this, file or value"`
	Path    string            `json:"path,omitempty" doc:"path,text,the whole answer,the place of the number or series in a JSON answer, such as $.data[0].usd"`
	File    string            `json:"file,omitempty" doc:"file,path,none,a series on the servers, as its publisher or a spreadsheet wrote it: CSV, Excel, JSON, YAML, or XML"`
	Column  string            `json:"column,omitempty" doc:"column,text,the only one,the column with the values, by its name or a part of it"`
	Where   map[string]string `json:"where,omitempty" doc:"where,text,all,a filter on other columns that selects the rows, such as {SettlementPoint: HB_NORTH}"`
	Zone    string            `json:"zone,omitempty" doc:"zone,zone,the site's,the zone of times that name none"`
	Times   string            `json:"times,omitempty" doc:"times,enum:start|end,start unless the series says otherwise,whether times are the beginning or the end of their interval"`
	Hours   string            `json:"hours,omitempty" doc:"hours,enum:clock|counted,as the series shows,how hours are numbered on days when the clocks change: as the clocks show them, or counted through to 23 or 25"`
	Dates   string            `json:"dates,omitempty" doc:"dates,enum:day-first|month-first,as the series shows,the order of the numbers in 01/02/2026"`
	Decimal string            `json:"decimal,omitempty" doc:"decimal,enum:comma|point,as the series shows,the decimal mark of its numbers"`
	Counts  string            `json:"counts,omitempty" since:"11" doc:"unit,text,the Feed's,the unit of its numbers if the series names none, such as cent/kWh"`
	Value   string            `json:"value,omitempty" doc:"value,number,none,a number that never changes"`
	Every   time.Duration     `json:"every,omitempty" doc:"every,span,=1m,how often the address is asked"`
	Secret  string            `json:"secret,omitempty" since:"11" doc:"secret,name,none,the secret with the publisher's key (sluice secret set NAME --policy); it replaces {secret} in url, or goes into header"`
	Header  string            `json:"header,omitempty" since:"11" doc:"header,word,none,the header of the request that gets the secret as its value, such as X-Api-Key or Authorization"`
}

// Gate says when a value is not to be believed.
type Gate struct {
	Stale time.Duration `json:"stale,omitempty" doc:"stale,span,=36h,the age from which a value no longer counts: the price is then not known"`
	Jump  *workload.PPM `json:"jump,omitempty" doc:"jump,change,any change,a greater change than this counts only once it has been seen twice"` // may exceed 100 %
	Agree int           `json:"agree,omitempty" doc:"agree,int,one is enough,how many sources must agree within 5 %; their median counts"`
	Min   string        `json:"min,omitempty" doc:"min,signed,none,the lowest plausible value, in the feed's unit"`
	Max   string        `json:"max,omitempty" doc:"max,signed,none,the highest plausible value; without min and max, Sluice rejects a value a thousand times its neighbours"`
}

// RoleBinding says what people may do. Package identity reads the bindings.
type RoleBinding struct {
	Role     string   `json:"role" doc:"role,enum:viewer|submitter|operator|finance|admin|user,required,their rights: a submitter (or user) submits and controls their own jobs; an operator whose scope is a tenant leads that tenant and controls all its jobs"`
	Subjects []string `json:"subjects" doc:"subjects,text,required,the people, by the names of their tokens or as their login provider names them, and its groups: group:NAME"`
	Users    []string `json:"users,omitempty" doc:"users,word,their own name,the tenant's users that their jobs may run as, besides their own name; a lead may use all of them"`
	Scope    *Scope   `json:"scope,omitempty" doc:"scope,,everywhere,the tenant or site that the role covers; a site's operator may change that site, and control and release its devices"`
}

// Acts reports whether the binding is acted on: one with a site is where it is an
// operator's, as jobs have no site before they run.
func (b *RoleBinding) Acts() bool { return b.Scope == nil || b.Scope.Site == "" || b.Site() != "" }

// Site is the one whose operators the binding names; empty: it is for no site.
func (b *RoleBinding) Site() workload.SiteName {
	if b.Scope == nil || b.Scope.Tenant != "" || b.Role != "operator" && b.Role != "admin" {
		return ""
	}
	return b.Scope.Site
}

// Tenant is the one that the binding is for; empty is all.
func (b *RoleBinding) Tenant() workload.TenantName {
	if b.Scope == nil {
		return ""
	}
	return b.Scope.Tenant
}
