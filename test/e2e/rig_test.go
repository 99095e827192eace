package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

const rigPage = "first-rig.md"

// firstRig is a machine on which a person carries out the page "Your first rig".
type firstRig struct {
	*machine
	t     *testing.T
	world *rigWorld
}

// The page leads from a bare machine to mining the best of three coins, through a job and back,
// and the books agree with the pools and the meter.
func TestYourFirstRig(t *testing.T) {
	longOnly(t, "each GPU measures two algorithms for 90 s each")
	t.Parallel() // in a network of its own
	for _, tool := range []string{"/usr/bin/python3", "/usr/bin/script"} {
		if _, err := os.Stat(tool); err != nil {
			t.Skipf("%s is not installed", tool)
		}
	}
	h := newHome(t)
	h.wire = newWire(t)
	r := &firstRig{machine: company(t, h, "rig")["rig"], t: t}
	r.world = newRigWorld(t, r.machine)

	r.setUp()
	started := time.Now()
	commands, lines := len(r.typed), r.checkPolicy()
	if commands > 3 || lines > 25 {
		t.Errorf("got %d commands and %d lines of policy, want at most 3 and 25", commands, lines)
	}

	r.waitFor(time.Minute, "both GPUs measure themselves", func(g rigDevice) bool { return g.Kind == "gpu" && g.Reason == "MEASURING" }, 2)
	atStart := r.accounts()
	r.follows(blocksOf(t, rigPage, "Watch it choose", 1)[0])
	r.waitForBestCoins(4 * time.Minute)
	figure(t, "two GPUs and four ASICs: %d commands, %d lines of policy, the best of three coins after %.0f s", commands, lines, time.Since(started).Seconds())
	atDecision := r.accounts()

	job := blocksOf(t, rigPage, "Run a job", 1)[0]
	r.types(strings.Join(job[:len(job)-1], "\n"))
	r.waitFor(time.Minute, "a GPU yields to the job", func(g rigDevice) bool { return g.Use == "training" }, 1)
	r.types(job[len(job)-1])
	r.waitForBestCoins(time.Minute)

	r.follows(blocksOf(t, rigPage, "See the money", 1)[0])
	atEnd := r.accounts()
	// A device on trial earns nothing in the books until its first samples are in. After the
	// decision only the GPUs change their use, and at their limits they are 7 % of the rig.
	r.compare("from the first trial", atStart, atEnd, 0.20)
	r.compare("from the decision", atDecision, atEnd, 0.07)
	r.world.mu.Lock()
	credits, strays := fmt.Sprint(r.world.credits), slices.Clone(r.world.strays)
	if r.world.credits["RVN"] == 0 || len(strays) > 0 {
		t.Errorf("got the credits %s and the stray shares %q, want a trial of RVN and no stray share", credits, strays)
	}
	r.world.mu.Unlock()

	changed := r.follows(blocksOf(t, rigPage, "Change it", 2)[1])
	if !strings.Contains(changed, "Tariff/main") || strings.Contains(changed, "Pool/") || strings.Contains(changed, "Cluster/") {
		t.Errorf("got the changes\n%s\nwant one of Tariff/main alone", changed)
	}
}

// ownWords puts the test's wallets and addresses in the place of the page's.
func ownWords(text string) string {
	for _, c := range rigCoins {
		text = strings.ReplaceAll(text, "YOUR-"+c.tag+"-ADDRESS", c.wallet)
	}
	return strings.ReplaceAll(text, ": 10.0.1.", ": 127.0.1.")
}

// setUp types the README's commands, and gives the page's answers at a terminal.
func (r *firstRig) setUp() {
	blocks := blocksOf(r.t, rigPage, "Set it up", 2)
	readme, err := os.ReadFile("../../README.md")
	if want := strings.Join(blocks[0], "\n"); err != nil || !strings.Contains(string(readme), want) {
		r.t.Fatalf("the README lacks the page's commands (%v):\n%s", err, want)
	}
	var answers, wants []string
	for _, line := range blocks[1] {
		if strings.HasPrefix(line, "Found ") {
			wants = append(wants, line)
			continue
		}
		line = ownWords(line) + " "
		end := strings.LastIndex(line, ": ")
		answer := strings.TrimSpace(line[end+1:])
		if strings.HasPrefix(line, "Their password") { // A terminal does not show it.
			answer = r.world.asics[0].Login.Password
		}
		wants, answers = append(wants, line[:end]), append(answers, answer)
	}
	for _, command := range blocks[0] {
		if !strings.HasPrefix(command, "sluice ") {
			r.types(command)
			continue
		}
		rest := r.types(fmt.Sprintf("script -qec '%s --prices-url http://%s' /dev/null <<'END'\n%s\nEND", command, mirrorAddr, strings.Join(answers, "\n")))
		said := rest
		for _, want := range append(wants, blocks[0][len(blocks[0])-1]) {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				r.t.Fatalf("got the dialogue\n%s\nwant %q in its turn", said, want)
			}
		}
	}
}

// checkPolicy compares the written policy with the page's, and returns its number of lines.
func (r *firstRig) checkPolicy() int {
	var got []string
	written := strings.TrimSpace(r.run("cat /etc/sluice/policy.yaml"))
	for line := range strings.Lines(written) {
		if !strings.HasPrefix(line, "pricesUrl:") {
			got = append(got, strings.TrimSpace(line))
		}
	}
	if want := ownWords(strings.Join(blocksOf(r.t, rigPage, "Change it", 2)[0], "\n")); strings.Join(got, "\n") != want {
		r.t.Errorf("got the policy\n%s\nwant\n%s", written, want)
	}
	return strings.Count(written, "\n") + 1
}

type rigDevice struct{ ID, Kind, Use, Coin, Reason string }

// waitFor waits until a number of devices match.
func (r *firstRig) waitFor(limit time.Duration, what string, match func(rigDevice) bool, want int) {
	r.t.Helper()
	poll(r.t, limit, what, func() (bool, string) {
		out := r.run("sluice gpu list -o json 2>&1; true")
		var all []rigDevice
		if json.Unmarshal([]byte(out), &all) != nil {
			return false, out
		}
		got := 0
		for _, g := range all {
			if match(g) {
				got++
			}
		}
		return got == want, fmt.Sprintf("got %d, want %d of %+v", got, want, all)
	})
}

// waitForBestCoins waits until Sluice says that every device mines its best coin, and they do.
func (r *firstRig) waitForBestCoins(limit time.Duration) {
	r.t.Helper()
	best := map[string]string{"gpu": "ETC", "asic": "BTC"}
	r.waitFor(limit, "every device mines its best coin", func(g rigDevice) bool { return g.Use == "mining" && g.Coin == best[g.Kind] && g.Reason != "MEASURING" }, 6)
	poll(r.t, time.Minute, "the devices work for the rig's pools", func() (bool, string) {
		cards, asics := r.world.busy(240) // the stand-in's draw for etchash
		return cards == 2 && asics == 4, fmt.Sprintf("got %d cards and %d ASICs, want 2 and 4", cards, asics)
	})
}

// accounts holds the books, and the pools and the meter just before and after the books were read.
type accounts struct{ booked, before, after tally }

func (r *firstRig) accounts() accounts {
	r.t.Helper()
	before := r.world.read()
	out := r.run(`curl -sS --cacert /var/lib/sluice/server/ca/ca.pem -H "Authorization: Bearer $(cat /var/lib/sluice/server/admin-token)" https://rig.example.org:7080/api/v1/money`)
	after := r.world.read()
	var money sluicev1.Money
	if err := protojson.Unmarshal([]byte(out), &money); err != nil {
		r.t.Fatalf("%v\n%s", err, out)
	}
	// The cost of the energy has more digits than its watt-hours.
	const microPerWh = 60 // the page's price of power
	totals := money.GetTotals()
	return accounts{tally{float64(totals.GetMiningRevenue()) / 1e6, float64(totals.GetEnergy()) / microPerWh}, before, after}
}

// compare checks the books of a period against the pools and the meter.
func (r *firstRig) compare(period string, from, to accounts, tolerance float64) {
	r.t.Helper()
	booked, counted := to.booked.minus(from.booked), to.before.minus(from.before)
	figure(r.t, "%s: books %.6f USD, pools %.6f USD (%+.1f %%); books %.1f Wh, meter %.1f Wh (%+.1f %%)", period,
		booked.usd, counted.usd, 100*(booked.usd/counted.usd-1), booked.wh, counted.wh, 100*(booked.wh/counted.wh-1))
	low, high := to.before.minus(from.after), to.after.minus(from.before)
	within := func(got, low, high float64) bool { return got >= low*(1-tolerance) && got <= high*(1+tolerance) }
	if !within(booked.usd, low.usd, high.usd) || !within(booked.wh, low.wh, high.wh) {
		r.t.Errorf("%s: got the books %+v, want %+v to %+v within %.0f %%", period, booked, low, high, 100*tolerance)
	}
}
