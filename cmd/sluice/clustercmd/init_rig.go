package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/agentcmd"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/setup"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// rigAnswers holds the answers of `sluice cluster init --rig`, and what it has found.
type rigAnswers struct {
	wanted                       bool
	miners, minerDir, powerPrice string
	prices, pricesURL, usdRate   string
	pools, draws                 []string
	reach                        agentcmd.MinerFlags
	// gpus reads the machine's GPUs.
	gpus func(context.Context) (agentcmd.Machine, error)

	doc        config.Rig
	currency   string
	asics      []agentcmd.ProbeResult
	algorithms []string // The installed GPU miners support these algorithms.
	logins     string   // This is the content of the agent's login file.
}

// rigFlags are the flags that need --rig.
var rigFlags = []string{"miners", "miner-logins", "miner-ports", "miner-dir", "asic-power", "power-price", "prices", "prices-url", "usd-rate", "pool"}

// rigQuestions are the cluster's questions that the owner of a rig is asked too.
var rigQuestions = []string{"zone", "cap"}

const poolForm = "COIN URL WALLET [fee=1%] [password=TEXT]"

func (r *rigAnswers) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&r.wanted, "rig", false, "make this machine a node too: find its devices and miners, and write a policy that mines")
	f.StringVar(&r.miners, "miners", "", "ASICs of the rig, as addresses, ranges and CSV files; nothing else is looked at")
	r.reach.Add(cmd)
	f.StringVar(&r.minerDir, "miner-dir", setup.MinerDir, "folder with the rig's mining programs; the PATH is searched too")
	f.StringArrayVar(&r.draws, "asic-power", nil, "draw of an ASIC model that reports none, as 'Antminer S19 Pro=3250W'; repeat for more")
	f.StringVar(&r.powerPrice, "power-price", "", "the rig's price of power, such as '0.06 USD/kWh'")
	f.StringVar(&r.prices, "prices", "whattomine", "public source of the rig's coin prices: whattomine, nicehash or mempool")
	f.StringVar(&r.pricesURL, "prices-url", "", "address of a mirror of that source")
	f.StringVar(&r.usdRate, "usd-rate", "", "price of one US dollar in the currency of --power-price, if the source does not quote in that")
	f.StringArrayVar(&r.pools, "pool", nil, "pool of the rig, as '"+poolForm+"', with account=NAME for WALLET where the pool has accounts; repeat for more")
}

// collect looks at the machine and gets the rig's answers. The cluster's answers are checked already.
func (r *rigAnswers) collect(v interview, n *clusterAnswers) error {
	limit, err := workload.ParseWatts(n.cap)
	if err != nil {
		return err
	}
	r.doc = config.Rig{Zone: n.zone, Cap: limit, Prices: config.PriceSource(r.prices)}
	r.currency = "USD"
	if err := r.check(r.doc); err != nil {
		return answerError("prices", err)
	}
	r.doc.PricesURL = r.pricesURL
	if err := r.check(r.doc); err != nil {
		return answerError("prices-url", err)
	}
	if err := r.findGPUs(v, n.machine); err != nil {
		return err
	}
	if err := r.findASICs(v); err != nil {
		return err
	}
	if len(r.doc.Miners) == 0 {
		return workload.Errorf(workload.NotFound, "nothing was changed: this rig has no ASIC, and no GPU with a miner").
			Hint("name ASICs with --miners, or put a miner of `sluice example policy/miners` into %s; `sluice agent devices` shows the GPUs", r.minerDir)
	}
	if err := r.check(r.doc); err != nil {
		return err
	}
	err = v.resolve(question{"power-price", "Price of power, such as 0.06 USD/kWh", "", &r.powerPrice, func() error {
		return r.setPowerPrice(n.currency, v.given("currency"))
	}})
	if err != nil {
		return err
	}
	if err := r.askUSDRate(v); err != nil {
		return err
	}
	if v.mustAsk("pool") {
		err = r.askPools(v)
	} else {
		err = r.readPools()
	}
	if err != nil {
		return err
	}
	r.warnOfUnusedASICs(v)
	return nil
}

// setPowerPrice takes the answer. The price's currency becomes the cluster's, unless that is fixed.
func (r *rigAnswers) setPowerPrice(currency string, fixed bool) error {
	if r.powerPrice == "" {
		return cli.Usagef("the price of power is missing").Hint("write it with its unit, such as 0.06 USD/kWh")
	}
	micro, own, err := workload.ParseEnergyPrice(r.powerPrice)
	if err != nil {
		return err
	}
	if fixed && own != currency {
		return cli.Usagef("the price is in %s, and --currency says %s", own, currency)
	}
	r.currency, r.doc.PowerPrice = own, config.Amount{Micro: micro, Currency: own}
	return nil
}

// askUSDRate gets the exchange rate, unless the source quotes in the rig's currency.
func (r *rigAnswers) askUSDRate(v interview) error {
	if r.usdRate == "" && r.check(r.doc) == nil {
		return nil
	}
	return v.resolve(question{"usd-rate", "Coin prices come in USD. Price of one US dollar in " + r.currency, "", &r.usdRate, func() error {
		r.doc.USDRate = r.usdRate
		return r.check(r.doc)
	}})
}

// readPools takes the pools from the flags.
func (r *rigAnswers) readPools() error {
	if len(r.pools) == 0 {
		return cli.Usagef("--pool is missing: Sluice has no pool or wallet of its own").Hint("--pool '%s'", poolForm)
	}
	for _, text := range r.pools {
		pool, err := parsePool(text)
		if err == nil {
			err = r.checkPool(pool)
		}
		if err != nil {
			return answerError("pool", err)
		}
		r.doc.Pools = append(r.doc.Pools, pool)
	}
	return nil
}

// askPools asks for pools until the person has given at least one and names no further coin.
func (r *rigAnswers) askPools(v interview) error {
	v.say("Coins for these devices: %s.", r.minableCoins())
	for {
		var coin, url, payee, options string
		var pool config.RigPool
		err := v.resolve(question{"pool", "Coin to mine (Enter: no more)", "", &coin, func() error {
			switch {
			case coin != "":
				return r.checkPool(config.RigPool{Coin: coinName(coin), URL: trialPool.URL, Account: trialPool.Account})
			case len(r.doc.Pools) == 0:
				return cli.Usagef("name at least one coin")
			}
			return nil
		}})
		if err != nil || coin == "" {
			return err
		}
		pool.Coin = coinName(coin)
		for _, q := range []question{
			{"pool", "  Its pool, such as stratum+tcp://host:3333", "", &url, func() error {
				pool.URL = poolURL(url)
				return r.checkPool(config.RigPool{Coin: pool.Coin, URL: pool.URL, Account: trialPool.Account})
			}},
			{"pool", "  Your wallet's address, or account=NAME", "", &payee, func() error {
				setPayee(&pool, payee)
				return r.checkPool(pool)
			}},
			{"pool", "  Its fee and password, such as fee=1% password=x (Enter: none)", "", &options, func() error {
				if err := setPoolOptions(&pool, strings.Fields(options)); err != nil {
					return err
				}
				return r.checkPool(pool)
			}},
		} {
			if err := v.resolve(q); err != nil {
				return err
			}
		}
		r.doc.Pools = append(r.doc.Pools, pool)
	}
}

// parsePool reads a pool in poolForm. It leaves the check of the values to checkPool.
func parsePool(text string) (config.RigPool, error) {
	words := strings.Fields(text)
	if len(words) < 3 {
		return config.RigPool{}, cli.Usagef("%q is not of the form '%s'", cli.Clean(text), poolForm).Hint("put the words into one pair of quotes")
	}
	pool := config.RigPool{Coin: coinName(words[0]), URL: poolURL(words[1])}
	setPayee(&pool, words[2])
	return pool, setPoolOptions(&pool, words[3:])
}

func coinName(text string) workload.CoinName { return workload.CoinName(strings.ToUpper(text)) }

// poolURL completes the HOST:PORT that many pools publish.
func poolURL(text string) string {
	if text == "" || strings.Contains(text, "://") {
		return text
	}
	return "stratum+tcp://" + text
}

func setPayee(pool *config.RigPool, text string) {
	pool.Wallet, pool.Account = text, ""
	if name, ok := strings.CutPrefix(text, "account="); ok {
		pool.Wallet, pool.Account = "", name
	}
}

func setPoolOptions(pool *config.RigPool, words []string) error {
	pool.Fee, pool.Password = 0, ""
	for _, word := range words {
		switch key, value, _ := strings.Cut(word, "="); {
		case key == "fee":
			fee, err := workload.ParseShare(value)
			if err != nil {
				return err
			}
			pool.Fee = fee
		case key == "password" && value != "":
			pool.Password = value
		default:
			return cli.Usagef("%q is neither fee=SHARE nor password=TEXT", cli.Clean(word))
		}
	}
	return nil
}

// checkPool checks a further pool, and that some device can mine its coin.
func (r *rigAnswers) checkPool(pool config.RigPool) error {
	doc := r.doc
	doc.Pools = slices.Concat(doc.Pools, []config.RigPool{pool})
	if err := r.check(doc); err != nil {
		return err
	}
	if algorithm := algorithmOf(pool.Coin); !r.supportsAlgorithm(algorithm) {
		return cli.Usagef("no ASIC and no installed miner of this rig computes %s, which %s needs", algorithm, pool.Coin).
			Hint("coins for these devices: %s", r.minableCoins())
	}
	return nil
}

func algorithmOf(name workload.CoinName) string {
	coin, _ := config.FindCoin(name)
	return coin.Algorithm
}

// supportsAlgorithm reports whether an installed miner has an algorithm, or an ASIC may have it.
func (r *rigAnswers) supportsAlgorithm(algorithm string) bool {
	return slices.Contains(r.algorithms, algorithm) ||
		slices.ContainsFunc(r.asics, func(p agentcmd.ProbeResult) bool { return p.Report.Algorithm == algorithm || p.Report.Algorithm == "" })
}

// minableCoins lists the known coins that the rig may compute.
func (r *rigAnswers) minableCoins() string {
	var names []string
	for _, coin := range config.KnownCoins() {
		if r.supportsAlgorithm(coin.Algorithm) {
			names = append(names, string(coin.Name))
		}
	}
	return strings.Join(names, ", ")
}

// warnOfUnusedASICs names the ASIC models for whose algorithm the rig has no pool.
func (r *rigAnswers) warnOfUnusedASICs(v interview) {
	for _, machines := range display.GroupBy(r.asics, func(p agentcmd.ProbeResult) workload.ModelName { return p.Device.Model }) {
		algorithm := machines[0].Report.Algorithm
		served := slices.ContainsFunc(r.doc.Pools, func(p config.RigPool) bool { return algorithmOf(p.Coin) == algorithm })
		if algorithm != "" && !served {
			v.say("No pool takes %s, so Sluice has no work for the %s machines.", algorithm, machines[0].Device.Model)
		}
	}
}

// trialPool completes a rig for the check of an early answer. It is never written.
var trialPool = config.RigPool{Coin: "BTC", URL: "stratum+tcp://pool.invalid:3333", Account: "nobody"}

// check reports the first fault of a rig. It fills in the answers that are still to come.
func (r *rigAnswers) check(doc config.Rig) error {
	if doc.PowerPrice.Currency == "" {
		doc.PowerPrice.Currency = r.currency
	}
	if len(doc.Miners) == 0 {
		doc.Miners = []config.RigMiner{{Name: asicMiner}}
	}
	if len(doc.Pools) == 0 {
		doc.Pools = []config.RigPool{trialPool}
	}
	return validatePolicy(rigPolicy("main", r.currency, doc))
}

// rigPolicy is the whole first policy of a rig.
func rigPolicy(site, currency string, doc config.Rig) string {
	return fmt.Sprintf("# After a change: sluice policy apply --prune -f %s\n%s---\nkind: Cluster\nname: default\ncurrency: %s\n---\nkind: Tenant\nname: default\n",
		setup.PolicyFile, doc.Render(site), currency)
}

// describe completes the description of the cluster with the rig.
func (r *rigAnswers) describe(c *setup.Cluster, site string) error {
	targets, err := r.targets()
	if err != nil {
		return err
	}
	c.Policy = rigPolicy(site, r.currency, r.doc)
	c.Rig = &setup.Rig{Node: c.Servers[0].ID, Site: site, Miners: strings.Join(targets, ","), Ports: r.reach.Ports, Logins: r.logins}
	return nil
}
