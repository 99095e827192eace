//go:build !nobrowser

package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

var (
	shots = flag.String("shots", "", "directory in which TestPages draws every page, light, dark, wide and phone")
	only  = flag.String("pages", "", "names of the pages that TestPages opens, with commas between; empty: every one")
)

// axe is the checker of accessibility that people know; it comes with the page's own tools.
const axe = "../../scheduler/web/node_modules/axe-core/axe.min.js"

// looks are how every page is drawn. The first is all that is checked where nobody asks
// for pictures.
var looks = []struct {
	name          string
	width, height int64
	scheme        string
}{{"light", 1440, 1000, "light"}, {"dark", 1440, 1000, "dark"}, {"wide", 2560, 1300, "light"}, {"phone", 390, 844, "light"}}

// TestPages opens every page, with a busy fleet and with an empty one: axe finds nothing
// to complain of, nothing is wider than the window, and the console stays silent.
func TestPages(t *testing.T) {
	t.Parallel()
	checker, err := os.ReadFile(axe)
	if err != nil {
		t.Skip("axe-core is not installed; make screenshots installs it")
	}
	for _, fleet := range []struct {
		name string
		args []string
	}{{"busy", []string{"--nodes", "6", "--gpus-per-node", "4", "--asics", "8"}}, {"empty", []string{"--no-sim", "--no-jobs"}}} {
		busy := fleet.name == "busy"
		if !busy && *shots == "" {
			continue // it has less to show, and is looked at with the pictures
		}
		t.Run(fleet.name, func(t *testing.T) {
			d := startDemo(t, fleet.args...)
			if busy {
				d.makeBusy(t)
			}
			p := openChromium(t, d.home)
			p.look(1440, 1000, "light")
			p.open(d.ready.HTTP + "/#token=" + d.ready.Env["SLUICE_TOKEN"])
			p.until("the page hears the server", "document.querySelector('.fresh') && document.querySelector('.fresh').title.endsWith('live')")
			for _, page := range pagesOf(d, busy) {
				if *only != "" && !slices.Contains(strings.Split(*only, ","), page.name) {
					continue
				}
				p.open(d.ready.HTTP + page.path)
				p.until(page.name+" is drawn", "document.querySelector('main h1, main h2') && !document.querySelector('main').innerText.includes('Asking the server') && ("+page.ready+")")
				p.checkLooks(t, fleet.name+"-"+page.name, string(checker))
			}
			if busy {
				p.checkAsTenant(t, d, string(checker))
			}
			for _, bad := range p.wrong() {
				t.Errorf("the page reports: %.400s", bad)
			}
			p.eval("fetch('/logout', {method: 'POST'}).then(() => 0)", nil) // the browser notes each refusal from here on
			p.open(d.ready.HTTP)
			p.until("it asks who is there", "document.querySelector('.signin')")
			p.checkLooks(t, fleet.name+"-signin", string(checker))
		})
	}
}

// checkAsTenant logs in a person of a second tenant, whose pages show that tenant's job alone.
func (p *page) checkAsTenant(t *testing.T, d *demo, checker string) {
	t.Helper()
	d.must("kind: Tenant\nname: red\ntransferPrice: 0.20 USD/GPU-h\n", "policy", "apply", "-f", "-", "--yes")
	token := d.must("", "token", "person", "rita", "--role", "submitter", "--tenant", "red", "--bind")
	rita := cli{h: d.h, env: append(slices.Clone(d.env), "SLUICE_TOKEN_FILE=", "SLUICE_TOKEN="+token)}
	id := rita.must("kind: Job\nname: reds-own\ngang: {gpus: 1}\nrun: {command: [sleep, '600']}\n", "job", "submit", "-")
	p.open("about:blank")
	p.open(d.ready.HTTP + "/#token=" + token)
	p.until("her job alone is listed", "document.querySelector('table.rows tbody')?.rows.length === 1 && document.querySelector('main').innerText.includes('reds-own')")
	p.checkLooks(t, "tenant-jobs", checker)
	p.open(d.ready.HTTP + "/jobs/" + id)
	p.until("her job is drawn", "document.querySelector('.verdict')")
	p.checkLooks(t, "tenant-job", checker)
}

// checkLooks draws and checks what is open in every look.
func (p *page) checkLooks(t *testing.T, name, checker string) {
	t.Helper()
	for i, look := range looks {
		if i > 0 && *shots == "" {
			break
		}
		p.look(look.width, look.height, look.scheme)
		p.until("it has that size", fmt.Sprintf("innerWidth === %d", look.width))
		// Charts follow their width, and are drawn once there is time for it. A busy browser is never idle.
		p.eval("new Promise((done) => requestAnimationFrame(() => requestIdleCallback(() => requestAnimationFrame(() => requestIdleCallback(() => done(0), { timeout: 3000 })), { timeout: 3000 })))", nil)
		p.draw(name+"-"+look.name, look.width)
		p.check(t, name+"-"+look.name, checker)
	}
	p.look(1440, 1000, "light")
}

type shownPage struct{ name, path, ready string }

func pagesOf(d *demo, busy bool) []shownPage {
	some := func(css string) string { // of what only a busy fleet has
		if !busy {
			return "true"
		}
		return "document.querySelector('" + css + "')"
	}
	all := []shownPage{
		{"overview", "/", some("[role=application]")}, {"incidents", "/incidents", "document.querySelector('.verdict')"}, {"power", "/power", some(".windows")}, {"targets", "/targets", some(".gauges li")},
		{"settings", "/settings", "document.querySelector('.settings')"},
		{"jobs", "/jobs", some("table.rows tbody tr")}, {"money", "/money", some("table")}, {"policies", "/policies", "document.querySelector('.doclist button')"}, {"changes", "/changes", "true"},
		{"statements", "/statements", "true"}, {"alerts", "/settings?form=alerts", "document.querySelector('.receiver')"},
		{"trends", "/trends", some(".uptime canvas")},
		{"nodes", "/nodes", some("table.rows tbody tr")},
		{"devices", "/devices", some(".devices .line")}, {"services", "/services", "document.querySelector('section[aria-label=Services]')"},
	}
	if busy {
		all = append(all, shownPage{"device", "/devices/" + d.gpus()[0].ID, "document.querySelector('.verdict')"}, shownPage{"job", "/jobs/1", "document.querySelector('.verdict')"},
			shownPage{"node", "/nodes/n01", some("[aria-label=Devices] tbody tr")},
			shownPage{"scope", "/?scope=demo/air&colour=watts&hours=1&before=true", "document.querySelector('[role=application]') && !document.querySelector('main').innerText.includes('Nothing is broken')"})
	}
	return append(all, shownPage{"nothing", "/no/such/page", "true"})
}

// makeBusy has the fleet show what a fleet has: a target, a budget, something broken,
// a cap, jobs that run and jobs that cannot.
func (d *demo) makeBusy(t *testing.T) {
	t.Helper()
	d.steady("0.03")
	d.write("busy.yaml", "kind: Target\nname: ai-share\nmeasure: devices\nof: owned\nuse: training\nmin: 20%\n---\n"+
		"kind: Feed\nname: gone\nsources: [{file: /nowhere/x.csv, column: usd}]\ncurrency: USD\n---\n"+
		"kind: Override\nname: fan\nuse: park\nscope: {node: n03}\nreason: a fan is loud\n")
	d.must("", "policy", "apply", "-f", "busy.yaml", "--yes", "--comment", "to see them")
	for i, bid := range []string{"0.44", "0.31", "0.002"} {
		d.must(gangJob(fmt.Sprintf("job-%d", i), bid, 4, 100_000), "job", "submit", "-")
	}
	d.settled(t, 8, 4) // the demo's own jobs may have all other GPUs
	d.must(contracts+"---\n"+d.withQuota("900MWh"), "policy", "apply", "-f", "-", "--yes")
}

// draw keeps a picture of the whole page, however long it is.
func (p *page) draw(name string, width int64) {
	p.t.Helper()
	var wide int64
	p.eval("document.scrollingElement.scrollWidth", &wide)
	if wide > width {
		p.t.Errorf("%s is %d px wide, in a window of %d", name, wide, width)
	}
	if *shots == "" {
		return
	}
	if err := os.MkdirAll(*shots, 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(*shots, name+".png"), act(p, chromedp.FullScreenshot(100)), 0o644); err != nil {
		p.t.Error(err)
	}
}

// check runs axe over the page as it stands.
func (p *page) check(t *testing.T, name, checker string) {
	t.Helper()
	var loaded bool
	p.eval("typeof axe === 'object'", &loaded)
	if !loaded {
		p.eval(checker+"\n;0", nil)
	}
	var found []struct {
		ID, Help string
		Nodes    []string
	}
	p.eval("axe.run(document, {resultTypes: ['violations']}).then((r) => r.violations.map((v) => ({ID: v.id, Help: v.help, Nodes: v.nodes.slice(0, 5).map((n) => n.html.slice(0, 200) + ' ' + (n.any[0]?.message ?? ''))})))", &found)
	for _, f := range found {
		t.Errorf("%s: %s, %s\n\t%s", name, f.ID, f.Help, strings.Join(f.Nodes, "\n\t"))
	}
}
