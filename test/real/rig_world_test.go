//go:build real

package real

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/agent/device/startup"
)

// rigCoin is a coin's network with made-up figures, and the rig's pool and wallet for it.
type rigCoin struct {
	name, tag, file   string
	algorithm, spelt  string // as miners and as WhatToMine write it
	reward, blockTime float64
	nethash, perDiff  float64 // H/s, and hashes for a difficulty of 1
	bitcoins          float64 // the price of one coin
	endpoint, wallet  string
}

// RVN brings a card more than ETC, but ETC leaves more after the power is paid.
var rigCoins = []rigCoin{
	{"Bitcoin", "BTC", "asic.json", "sha256d", "SHA-256", 3.14, 600, 9.45e20, 1 << 32, 1, "btc.pool.example:3333", "bc1q7472ej2nhsxk8ahynt2ugu6rz2cd447v7mj9le"},
	{"Ravencoin", "RVN", "coins.json", "kawpow", "KawPow", 1250, 60, 1.89e12, 1 << 32, 1.45e-7, "rvn.pool.example:6060", "RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU"},
	{"EthereumClassic", "ETC", "coins.json", "etchash", "Etchash", 2.048, 13, 2e14, 1, 9.3e-4, "etc.pool.example:1010", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"},
}

const (
	bitcoinUSD  = 84_000
	rigPoolFee  = 0.01
	shareHashes = 20e6 // as in testdata/t-rex
	mirrorAddr  = switchAddress + ":3301"
	driverDir   = "/srv/nvml"
	cardIdle    = 20 // W
)

// pays is what the coin's pool credits for some hashes, in USD.
func (c rigCoin) pays(hashes float64) float64 {
	return hashes / (c.nethash * c.blockTime) * c.reward * c.bitcoins * bitcoinUSD * (1 - rigPoolFee)
}

// rigWorld is what surrounds a rig: two GPUs in each machine, four ASICs, a mirror of WhatToMine, the pools and
// the meter. The pools and the meter count by themselves, and use no code of the books.
type rigWorld struct {
	asics   []*emulate.Model
	drivers map[string]*nvmlfake.Script // by machine
	gpus    map[string]nvmlfake.GPU     // by device, at rest
	// plugs take the ASICs off the network, and pools take the coins' pools.
	plugs    []io.Closer
	pools    map[string]net.Listener
	noPrices atomic.Bool
	listed   atomic.Pointer[[]rigCoin] // The mirror lists these coins.

	mu      sync.Mutex
	cards   map[string]int64   // the draw in W, by device
	credits map[string]float64 // USD, by coin
	joules  float64
	strays  []string // shares for a wrong wallet or algorithm
}

// tally is a reading of the pools' credit and the meter.
type tally struct{ usd, wh float64 }

func (t tally) minus(before tally) tally { return tally{t.usd - before.usd, t.wh - before.wh} }

// newRigWorld starts the world on the switch, and equips the machines. The ASICs are on the first
// machine's loopback, because their emulator listens nowhere else.
func newRigWorld(h *home, machines []*host) *rigWorld {
	t := h.t
	t.Helper()
	w := &rigWorld{drivers: map[string]*nvmlfake.Script{}, cards: map[string]int64{}, credits: map[string]float64{}}
	check(t, os.Mkdir(driverDir, 0o755))
	_, err := nvmlfake.Build(driverDir)
	check(t, err)
	w.gpus = map[string]nvmlfake.GPU{}
	w.equip(machines[0], rigCard())
	for _, m := range machines[1:] {
		w.equip(m, nvmlfake.Server)
	}
	w.showCards(w.cards)

	w.listed.Store(&rigCoins)
	go http.Serve(listenAt(h, mirrorAddr), http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if w.noPrices.Load() {
			http.Error(out, "forbidden", http.StatusForbidden)
			return
		}
		whatToMine(out, r, *w.listed.Load())
	}))
	w.pools = map[string]net.Listener{}
	for _, coin := range rigCoins {
		w.openPool(h, coin)
	}
	for i := range 4 {
		w.addASIC(machines[0], fmt.Sprintf("127.0.1.%d", 10+i))
	}
	var counting sync.WaitGroup
	counting.Go(func() { w.count(t.Context().Done()) })
	t.Cleanup(counting.Wait)
	return w
}

func listenAt(h *home, addr string) net.Listener {
	l, err := net.Listen("tcp", addr)
	check(h.t, err)
	h.t.Cleanup(func() { l.Close() })
	return l
}

func (w *rigWorld) openPool(h *home, coin rigCoin) {
	_, port, _ := strings.Cut(coin.endpoint, ":")
	w.pools[coin.tag] = listenAt(h, switchAddress+":"+port)
	go serveEach(w.pools[coin.tag], func(c net.Conn) { w.takeShares(c, coin) })
}

// rigCard returns the card of the first machine. SLUICE_RIG_CARD may name another recording.
func rigCard() nvmlfake.Card {
	if card, named := nvmlfake.Recorded[os.Getenv("SLUICE_RIG_CARD")]; named {
		return card
	}
	return nvmlfake.Desktop
}

// startNamed starts an idle process on a machine, and returns its id there.
func (m *host) startNamed(name string) int {
	pid, err := strconv.Atoi(m.shell("root", "ln -sf /bin/sleep /run/"+name+"; /run/"+name+" infinity >/dev/null 2>&1 & echo $!"))
	check(m.t, err)
	return pid
}

// equip gives a machine its GPUs, their driver and their miner, and lets it reach the pools.
func (w *rigWorld) equip(m *host, card nvmlfake.Card) {
	m.t.Helper()
	driver := nvmlfake.NewScript(m.t)
	driver.Path = filepath.Join(driverDir, m.name)
	w.drivers[m.name] = driver
	for i, id := range cardsOf(m.name) {
		w.gpus[id] = card.GPU(fmt.Sprint("GPU-", m.name, i), i, m.startNamed)
		w.cards[id] = cardIdle
	}
	m.unitEnv = append(driver.Env(), "LD_LIBRARY_PATH="+driverDir)
	miner, err := os.ReadFile("testdata/t-rex")
	check(m.t, err)
	m.writeFile("root", "t-rex", string(miner))
	m.types("export "+strings.Join(m.unitEnv, " "),
		"install -D t-rex /opt/miners/t-rex",
		"echo "+switchAddress+" btc.pool.example rvn.pool.example etc.pool.example >>/etc/hosts")
}

func cardsOf(machine string) []string { return []string{machine + "/0", machine + "/1"} }

func (w *rigWorld) addASIC(h *host, address string) {
	h.t.Helper()
	asic, err := emulate.NewModel(parse.Braiins, false)
	check(h.t, err)
	asic.Name, asic.Rated, asic.Delay = "Antminer S21", 200_000, time.Second
	asic.Startup = startup.Phases{Start: time.Minute, Tune: 20 * time.Second}
	w.asics, w.plugs = append(w.asics, asic), append(w.plugs, plugIn(h, asic, address))
}

func plugIn(h *host, asic *emulate.Model, address string) io.Closer {
	var server io.Closer
	h.onNetwork(func() (err error) {
		server, err = emulate.Serve(asic, address, control.Ports{RPC: 4028, Web: 80}, emulate.Faults{})
		return err
	})
	h.t.Cleanup(func() { server.Close() })
	return server
}

func serveEach(l net.Listener, serve func(net.Conn)) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer c.Close()
			serve(c)
		}()
	}
}

// whatToMine answers coins.json and asic.json. Prices are in bitcoin, except that of bitcoin itself.
func whatToMine(w http.ResponseWriter, r *http.Request, listed []rigCoin) {
	const referenceHashesADay = 86400 * 100e6
	coins := map[string]any{}
	for i, c := range listed {
		if r.URL.Path != "/"+c.file {
			continue
		}
		rate, difficulty := c.bitcoins, c.nethash*c.blockTime/c.perDiff
		if c.tag == "BTC" {
			rate = bitcoinUSD
		}
		coins[c.name] = map[string]any{"id": i + 1, "tag": c.tag, "algorithm": c.spelt, "block_time": fmt.Sprintf("%.1f", c.blockTime),
			"block_reward": c.reward, "block_reward24": c.reward, "last_block": 4_100_000, "difficulty": difficulty, "difficulty24": difficulty,
			"nethash": json.Number(fmt.Sprintf("%.0f", c.nethash)), "exchange_rate": rate, "exchange_rate24": rate, "exchange_rate_vol": 12.5,
			"btc_revenue24":      fmt.Sprintf("%.8f", c.pays(referenceHashesADay)/bitcoinUSD),
			"exchange_rate_curr": "BTC", "market_cap": "$90,000,000", "lagging": false, "timestamp": time.Now().Unix() - 60}
	}
	if len(coins) == 0 {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(map[string]any{"coins": coins})
}

func (w *rigWorld) loadCard(id string, moreWatts int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cards[id] += moreWatts
}

// listProcess has a card's driver list a compute process.
func (w *rigWorld) listProcess(id string, pid int) {
	w.mu.Lock()
	w.gpus[id] = w.gpus[id].With("pids", fmt.Sprint(pid))
	w.mu.Unlock()
	w.loadCard(id, 1) // A new draw renews the script.
}

// heatCard sets a card's temperature in °C, and its fan to full speed.
func (w *rigWorld) heatCard(id string, celsius int) {
	w.mu.Lock()
	w.gpus[id] = w.gpus[id].With("temperature", fmt.Sprint(celsius), "fan", "100")
	w.mu.Unlock()
	w.loadCard(id, 1) // A new draw renews the script.
}

func (w *rigWorld) showCards(watts map[string]int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for machine, driver := range w.drivers {
		var gpus []nvmlfake.GPU
		for _, id := range cardsOf(machine) {
			load := "0"
			if watts[id] > cardIdle {
				load = "100"
			}
			gpus = append(gpus, w.gpus[id].With("utilization", load, "power", fmt.Sprint(watts[id]*1000)))
		}
		driver.Set(nil, gpus...)
	}
}

// takeShares speaks enough Stratum for a login and for shares, and credits each share.
func (w *rigWorld) takeShares(c net.Conn, coin rigCoin) {
	for lines := bufio.NewScanner(c); lines.Scan(); {
		var call struct {
			ID     any
			Method string
			Params []any
		}
		if json.Unmarshal(lines.Bytes(), &call) != nil {
			return
		}
		var result any = true
		switch call.Method {
		case "mining.subscribe":
			result = []any{[][]string{{"mining.notify", "1"}}, "00000001", 4}
		case "card.load": // The card draws this until the miner's process ends.
			id, more := call.Params[0].(string), int64(call.Params[1].(float64))-cardIdle
			w.loadCard(id, more)
			defer w.loadCard(id, -more)
		case "mining.submit":
			w.mu.Lock()
			if len(call.Params) == 2 && strings.HasPrefix(fmt.Sprint(call.Params[0]), coin.wallet+".") && call.Params[1] == coin.algorithm {
				w.credits[coin.tag] += coin.pays(shareHashes)
			} else {
				w.strays = append(w.strays, lines.Text())
			}
			w.mu.Unlock()
		}
		json.NewEncoder(c).Encode(map[string]any{"id": call.ID, "result": result, "error": nil})
	}
}

// count runs the meter, credits the ASICs' work, and lets the driver show the cards' draw.
func (w *rigWorld) count(done <-chan struct{}) {
	var shown map[string]int64
	for last := time.Now(); ; {
		select {
		case <-done:
			return
		case <-time.After(100 * time.Millisecond):
		}
		now := time.Now()
		seconds := now.Sub(last).Seconds()
		last = now
		w.mu.Lock()
		for _, asic := range w.asics {
			_, _, watts, _ := asic.Seen()
			w.joules += float64(watts) * seconds
			w.credits["BTC"] += rigCoins[0].pays(hashesForUs(asic) * seconds)
		}
		cards := maps.Clone(w.cards)
		for _, watts := range cards {
			w.joules += float64(watts) * seconds
		}
		w.mu.Unlock()
		if !maps.Equal(cards, shown) {
			w.showCards(cards)
			shown = cards
		}
	}
}

// hashesForUs is the rate in H/s at which an ASIC works for the rig's pool and wallet.
func hashesForUs(asic *emulate.Model) float64 {
	btc := rigCoins[0]
	_, pools, _, ghs := asic.Seen()
	if len(pools) == 0 || !strings.HasSuffix(pools[0].URL, btc.endpoint) || !strings.HasPrefix(pools[0].User, btc.wallet+".") {
		return 0
	}
	return float64(ghs) * 1e9
}

func (w *rigWorld) read() tally {
	w.mu.Lock()
	defer w.mu.Unlock()
	sum := tally{wh: w.joules / 3600}
	for _, usd := range w.credits {
		sum.usd += usd
	}
	return sum
}

// busy counts the cards that draw some watts, and the ASICs that work for the rig.
func (w *rigWorld) busy(watts int64) (cards, asics int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, drawn := range w.cards {
		if drawn == watts {
			cards++
		}
	}
	for _, asic := range w.asics {
		if hashesForUs(asic) > 0 {
			asics++
		}
	}
	return cards, asics
}
