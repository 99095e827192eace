//go:build !nobrowser

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const callLine = "[aria-label='Curtailments in force']"

// tookAtMost checks the clicks since the last visit. A click into a field counts too.
func (u *pageUser) tookAtMost(t *testing.T, clicks int, errand string) {
	t.Helper()
	figure(t, "%s: %d clicks", errand, u.clicks)
	if u.clicks > clicks {
		t.Errorf("%s takes %d clicks, want at most %d", errand, u.clicks, clicks)
	}
}

// stored checks that a document of the policy has all the given parts.
func (u *pageUser) stored(t *testing.T, key string, parts ...string) {
	t.Helper()
	got := u.d.must("", "policy", "get", key)
	for _, want := range parts {
		if !strings.Contains(got, want) {
			t.Errorf("%s reads\n%s\nwant %q in it", key, got, want)
		}
	}
}

func (u *pageUser) parkRack(t *testing.T) {
	const key = "Override/group-demo-tank-r1"
	rack := []string{"--site", "demo", "--hall", "tank", "--rack", "r1", "--yes"}
	u.visit("/")
	u.point("document.getElementById('tree-demo/tank/r1')")
	u.hit("Park this rack…")
	u.write("Reason", "new PDU")
	u.hit("Park rack demo / tank / r1")
	u.reads(".result", "You parked rack demo / tank / r1.")
	u.tookAtMost(t, 4, "parking a rack")
	u.stored(t, key, "rack: r1", "use: park", "new PDU")
	u.d.must("", append([]string{"gpu", "resume"}, rack...)...)

	u.d.must("", append([]string{"gpu", "park", "--reason", "from the prompt"}, rack...)...)
	u.visit("/?scope=demo/tank/r1")
	u.hit("Resume this rack…")
	u.hit("Resume rack demo / tank / r1")
	u.reads(".result", "You resumed rack demo / tank / r1.")
	if u.policyHas(key) {
		t.Errorf("%s outlives its resumption", key)
	}
}

// gridCall schedules a call on a laptop's screen. Page and command line then end each other's calls.
func (u *pageUser) gridCall(t *testing.T) {
	const key = "Override/curtail-demo"
	u.look(1366, 768, "light")
	defer u.look(1440, 1000, "light")
	var status struct{ Sites []struct{ Zone string } }
	u.d.get(t, "/api/v1/status", &status)
	zone, err := time.LoadLocation(status.Sites[0].Zone)
	if err != nil {
		t.Fatal(err)
	}
	u.visit("/")
	from := time.UnixMilli(u.d.status().MarketMs).Add(20 * time.Hour).Truncate(time.Hour).In(zone)
	u.hit("Curtail…")
	u.write("At most, kW", "8")
	u.write("From", from.Format("2006-01-02 15:04"))
	u.write("Until", "2h")
	u.reads("[aria-label=Preview]", key)
	u.until("the button and the place are in sight", `[document.querySelector('[role=dialog] [type=submit]'), document.querySelector('[role=dialog] h2')].every((e) => {
		const r = e.getBoundingClientRect(); return e.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2)); })`)
	u.hit("Curtail site demo to 8.0")
	u.reads(".result", "You curtailed site demo to 8.0 kW from ")
	u.tookAtMost(t, 4, "scheduling a grid call")
	u.stored(t, key, "scope: {site: demo}", "to: 8kW", from.UTC().Format(time.RFC3339), from.Add(2*time.Hour).UTC().Format(time.RFC3339))
	u.reads(callLine, "Site demo will be curtailed to 8.0 kW from ")
	u.d.must("", "site", "resume", "--yes")
	u.until("the line is gone", "!document.querySelector(\""+callLine+"\")")

	u.d.must("", "site", "curtail", "--to", "8kW", "--reason", "call 4711", "--yes")
	for _, page := range []string{"Finance", "Jobs", "Power"} {
		u.goTo(page)
		u.reads(callLine, "Site demo is curtailed to 8.0 kW until somebody ends it.", "within the cap", "call 4711")
	}
	u.checked(t, "grid-call")
	u.hit("End now…")
	u.hit("End override curtail-demo")
	u.reads(".result", "You ended override curtail-demo.")
	if u.policyHas(key) {
		t.Errorf("%s outlives its end", key)
	}

	u.reads("[aria-label='Curtailments and proofs']", "Site demo, at most 8.0 kW", "call 4711")
	const row = `[...document.querySelectorAll("[aria-label='Curtailments and proofs'] li")].find((e) => e.textContent.includes("call 4711"))`
	u.until("the call is over", row+"?.textContent.includes('to now') === false && !document.querySelector(\""+callLine+"\")")
	u.point(row + `?.querySelector("button")`)
	proof := u.saves("Download the signed proof")
	for _, want := range []string{key, "call 4711", "signature"} {
		if !strings.Contains(proof, want) {
			t.Errorf("the proof lacks %q:\n%s", want, proof)
		}
	}
}

// secondCall curtails a hall that has a call already.
func (u *pageUser) secondCall(t *testing.T) {
	const key = "Override/curtail-demo-tank"
	u.d.must("", "site", "curtail", "--hall", "tank", "--to", "15kW", "--reason", "the first call", "--yes")
	u.visit("/power?scope=demo/tank")
	u.hit("Curtail…")
	u.write("At most, kW", "14")
	u.reads("[role=dialog]", key+" exists.")
	u.until("nothing is replaced unasked", withText("button:disabled", "Curtail hall demo / tank to 14.0"))
	u.checked(t, "curtail")
	u.hit("Keep both")
	u.hit("Curtail hall demo / tank to 14.0")
	u.reads(callLine, "curtailed to 15.0 kW", "curtailed to 14.0 kW")
	u.stored(t, key, "to: 15kW", "the first call")
	u.d.must("", "site", "resume", "--hall", "tank", "--yes")
	if u.policyHas(key) {
		t.Errorf("a call of the hall outlives site resume:\n%s", u.d.must("", "policy", "get", "override"))
	}
}

// newTarget sets a target, and then tries a name that a colleague takes after the preview.
func (u *pageUser) newTarget(t *testing.T) {
	by := time.UnixMilli(u.d.status().MarketMs).AddDate(0, 0, 20).Format(time.DateOnly)
	u.visit("/")
	u.point(withText(".kpis a", "Targets"))
	u.hit("New target…")
	u.write("At least, %", "30")
	u.point("document.getElementById(" + withText("label", "Reach it by") + ".htmlFor)")
	// The keys for a date depend on the browser's language.
	u.eval(fmt.Sprintf(`Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, 'value').set.call(document.activeElement, %q);
		document.activeElement.dispatchEvent(new Event('input', { bubbles: true }))`, by), nil)
	u.hit("Save target")
	u.reads(".result", "You added Target/ai-share.")
	u.tookAtMost(t, 4, "setting a target with a deadline")
	u.stored(t, "Target/ai-share", by, "min: 30%")
	u.d.must("", "policy", "delete", "Target/ai-share", "--yes")

	u.visit("/targets?name=new")
	u.write("Name", "night")
	u.reads("[aria-label=Preview]", "added Target/night")
	u.d.must(nightTarget, "policy", "apply", "-f", "-", "--yes")
	u.hit("Save target")
	u.forgive("status of 409")
	u.reads("[aria-label=Edit]", "night exists.")
	u.until("the form refuses the name", withText("button:disabled", "Save target"))
	u.stored(t, "Target/night", "min: 10%")
	u.d.must("", "policy", "delete", "Target/night", "--yes")
}

func (u *pageUser) everyNodesLog(t *testing.T) {
	id := u.d.must("kind: Job\nname: two-nodes\ngang: {gpus: 8, perNode: 4}\nrun: {command: [sh, -c, 'echo hello; sleep 3; echo goodbye; sleep 600']}\nvalue: {bid: 5 USD/GPU-h}\n", "job", "submit", "-")
	defer u.d.must("", "job", "cancel", "--yes", id)
	u.visit("/jobs/" + id)
	var want string
	poll(t, time.Minute, "both nodes have written", func() (bool, string) {
		want = u.d.run("", "job", "logs", id).out
		return strings.Count(want, "goodbye") >= 2, want
	})
	u.reads("[aria-label=Log] pre", strings.Split(strings.TrimSpace(want), "\n")...)
	if got := u.saves("Download"); got != want {
		t.Errorf("the page saves\n%s\nwant\n%s", got, want)
	}
}
