//go:build !nobrowser

package e2e

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp/kb"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
)

func TestBrowserEditsYAML(t *testing.T) {
	testenv.LongOnly(t, "a browser keeps both processors busy, so it runs alone")
	d := startDev(t, newHome(t))
	u := &pageUser{page: openChromium(t, d.home), d: d}
	u.look(1440, 1000, "light")
	u.step(t, "FirstPageLoadsOneScript", func(t *testing.T) {
		u.visit("/")
		expect.Equal(t, "scripts", u.text("performance.getEntriesByType('resource').filter((r) => r.name.endsWith('.js')).length"), "1")
	})
	u.step(t, "Completion", u.completesByKeyboard)
	u.step(t, "FaultsAtTheirLine", u.marksFaults)
	u.step(t, "PreviewIsTheServers", u.previewIsTheServers)
	for _, bad := range u.wrong() {
		if !strings.Contains(bad, "status of 400") { // The server refuses a half-written document.
			t.Errorf("the page reports: %.400s", bad)
		}
	}
	u.step(t, "ScriptOfAnotherBuild", u.editsWithoutTheScript)
	d.stop(t)
}

// typeLines sends Enter as one event, as a keyboard does. With kb.Enter, a line break follows even if the page has handled the key.
func (p *page) typeLines(text string) {
	for _, r := range text {
		if r != '\n' {
			p.key(string(r))
			continue
		}
		act(p, command(input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 13}))
	}
}

func (u *pageUser) completesByKeyboard(t *testing.T) {
	u.visit("/policies?doc=new")
	u.reads(".yaml-editor .help", "Target: ")
	u.retype("k")
	for _, c := range []struct{ keys, option string }{{"i", "kind"}, {"Targ", "Target"}, {"\nmeas", "measure"}, {"pow", "power"}} {
		u.typeLines(c.keys)
		u.reads(".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled) [aria-selected]", c.option)
		u.eval("new Promise((done) => setTimeout(() => done(0), 100))", nil) // A list ignores keys for its first 75 ms.
		u.typeLines("\n")
	}
	u.reads(".yaml-editor .help", "measure: ", "devices")
	u.typeLines("\nuse: coin/BTC\n") // Elsewhere, the slash opens the search.
	u.reads(".cm-content", "kind: Target measure: power use: coin/BTC")
	u.key(kb.Tab)
	u.until("Tab leaves the editor", "document.activeElement.textContent === 'Suggest'")
	u.typeLines("\n")
	u.reads(".cm-completionInfo", "Required")
	u.checked(t, "editor-completion")
}

func (u *pageUser) marksFaults(t *testing.T) {
	u.visit("/policies?doc=new")
	u.retype("kind: Site\nname: second\nzone: UTC\ntarif: demo-hourly\n")
	u.reads(".yaml-editor .failure", "Line 4:", `did you mean "tariff"`)
	expect.Equal(t, "the marked text", u.reads(".cm-lintRange-error"), "tarif")
	u.checked(t, "editor-fault")
	u.retype("kind: Site\nname: second\ntariff: nowhere\nzone: UTC\npower: {cap: 1MW}\n")
	u.reads(".yaml-editor .failure", "Line 3:", "nowhere")
	u.hit("Discard")
	u.reads(".cm-content", "kind: Target")
	u.until("no fault is left", "!document.querySelector('.cm-lintRange-error, .yaml-editor .failure')")
}

// previewIsTheServers compares the page with the very answer that it got, as the demo's prices move.
func (u *pageUser) previewIsTheServers(t *testing.T) {
	u.visit("/policies?doc=new")
	u.eval(`{
		const plain = window.fetch;
		window.fetch = async (...request) => {
			const answer = await plain(...request);
			if (answer.url.includes('plan') && request[1].body?.includes('Calendar')) window.lastPlan = await answer.clone().json();
			return answer;
		};
	}`, nil)
	u.retype(`{kind: Calendar, name: ban, forbids: [mine], window: {hours: "01:00-23:00"}}`)
	u.reads("[aria-label=Preview]", "Calendar/ban")
	shown := strings.NewReplacer("→", "->", " · ", " ").Replace(u.reads(".effects"))
	sent := u.text("lastPlan.lines.flatMap((l) => [l.label, l.text, l.detail]).join(' ')")
	expect.Equal(t, "the preview's words", strings.Fields(shown), strings.Fields(sent))

	// Each # is an amount, which must be the answer's figure in the unit that follows it.
	phrases := map[string]string{
		"# USD over the next # days": "Math.abs(p.week.cost), (p.week.until_ms - p.week.from_ms) / 864e5 * 1e6",
		"net # USD/h -> # USD/h":     "p.before.net, p.after.net",
		"revenue # USD/h -> # USD/h": "p.before.revenue, p.after.revenue",
		"energy # USD/h -> # USD/h":  "p.before.energy, p.after.energy",
	}
	if strings.Contains(shown, "USD that day") {
		phrases["# USD that day"] = "Math.abs(p.first_days[0].cost)"
	}
	if u.text("Boolean(lastPlan.cost_micro_per_hour && !lastPlan.below_resolution)") == "true" {
		phrases["# USD/h in this hour"] = "Math.abs(p.cost_micro_per_hour)"
	}
	for phrase, figures := range phrases {
		var micros []float64
		hours := 1
		if strings.Contains(phrase, "USD/h") && u.text("lastPlan.per_day") == "true" {
			phrase, hours = strings.NewReplacer("USD/h", "USD/day", "in this hour", "at present").Replace(phrase), 24
		}
		u.eval(fmt.Sprintf("((p) => [%s].map((micro) => micro * %d))(lastPlan)", figures, hours), &micros)
		amounts := regexp.MustCompile(strings.ReplaceAll(phrase, "#", `(-?[\d,.]+)`)).FindStringSubmatch(shown)
		if amounts == nil {
			t.Fatalf("got %q, want %q in it", shown, phrase)
		}
		for i, amount := range amounts[1:] {
			got, err := strconv.ParseFloat(strings.ReplaceAll(amount, ",", ""), 64)
			_, decimals, _ := strings.Cut(amount, ".")
			if want := micros[i] / 1e6; err != nil || math.Abs(got-want) > 0.501*math.Pow10(-len(decimals)) {
				t.Errorf("%s: got %s, want %f", phrase, amount, want)
			}
		}
	}
	u.checked(t, "editor-preview")
}

// editsWithoutTheScript plays a tab from before an upgrade: the server no longer has the editor's script.
func (u *pageUser) editsWithoutTheScript(*testing.T) {
	act(u.page, command(network.SetBlockedURLs, network.SetBlockedURLsParams{
		URLPatterns: []*network.BlockPattern{{URLPattern: u.d.ready.HTTP + "/assets/CodeEditor-*", Block: true}},
	}))
	u.visit("/policies?doc=new")
	u.reads("main", "did not load", "Reload the page")
	u.retype("kind: Tenant\nname: plain\n")
	u.reads("[aria-label=Preview]", "Tenant/plain")
}
