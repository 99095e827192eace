package main

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
)

const (
	pageLoads  = 10
	pageRounds = 3 // through all pages
)

// firstContent waits for the frame that shows the fleet's figures, and gives its time since the address was opened.
// The bench may look later than that frame, so that this errs on the slow side.
const firstContent = `new Promise((done) => {
	const look = () => (document.querySelector('.kpis .v') ? requestAnimationFrame(() => done(performance.now())) : requestAnimationFrame(look));
	look();
})`

// pageShifts gives the worst window of layout shifts since the page was opened, as the web's CLS counts them,
// and the elements that moved in its largest shift.
const pageShifts = `(() => {
	const watch = new PerformanceObserver(() => {});
	watch.observe({ type: 'layout-shift', buffered: true });
	const name = ({ node, previousRect: a, currentRect: b }) => (node?.ariaLabel || node?.className || node?.nodeName) + ' by ' + Math.round(b.y - a.y) + ' px';
	let worst = { sum: 0, moved: '' }, sum = 0, first = 0, last = -Infinity, largest;
	for (const e of watch.takeRecords().filter((e) => !e.hadRecentInput)) {
		if (e.startTime - last > 1000 || e.startTime - first > 5000) [sum, first, largest] = [0, e.startTime, e];
		last = e.startTime;
		if (e.value > largest.value) largest = e;
		if ((sum += e.value) > worst.sum) worst = { sum, moved: largest.sources.map(name).join(', ') };
	}
	return worst;
})()`

// pageTarget is a link or a button that can be pressed, by the beginning of its text.
const pageTarget = `[...document.querySelectorAll('.nav a, main button:enabled')].find((e) => e.textContent.startsWith(%q))`

// pagePress clicks a target, and waits for the frame after the page has changed. The page before the click is "before".
const pagePress = `new Promise((done) => {
	const target = %s, before = document.querySelector('main > *');
	const begun = performance.now();
	const watch = new MutationObserver(() => {
		if (%s) { watch.disconnect(); requestAnimationFrame(() => setTimeout(() => done(performance.now() - begun))); }
	});
	watch.observe(document.body, { subtree: true, childList: true, attributes: true });
	target.click();
})`

const pageSettled = "document.querySelector('main h1') && !document.querySelector('main').innerText.includes('Asking the server')"

func fromMillis(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// load opens an address with an empty cache.
func (t *tab) load(address string) error {
	if err := t.open("about:blank"); err != nil {
		return err
	}
	if err := command(t, network.ClearBrowserCache, cdp.Empty{}); err != nil {
		return fmt.Errorf("emptying the cache: %w", err)
	}
	return t.open(address)
}

// measureSmall measures a tab over a small fleet: its first content, clicks, shifts of the layout, and what it is sent.
func (t *tab) measureSmall(url, token string) (out []row, err error) {
	var first, clicks []time.Duration
	for range pageLoads {
		var ms float64
		if err := t.load(url + "/#token=" + token); err != nil {
			return nil, err
		}
		if err := t.eval(firstContent, &ms); err != nil {
			return nil, fmt.Errorf("the first content: %w", err)
		}
		first = append(first, fromMillis(ms))
	}
	out = told(out, row{"20 devices: first content, empty cache (at most 1 s)", len(first), percentiles(first)})

	sent := t.sent()
	out = told(out, row{"20 devices: sent while policy changes every 2 s (at most 250)", 1, sent})

	const changed = "!before.isConnected"
	steps := [][2]string{{"Devices", changed}, {"Choose all", "document.querySelector('.acts.on')"}, {"Incidents", changed}, {"Power", changed}, {"Week", changed}, {"Targets", changed}, {"New target", "document.querySelector('main form')"},
		{"Jobs", changed}, {"Money", changed}, {"Policies", changed}, {"Changes", changed}, {"Fleet", changed}}
	for _, step := range slices.Repeat(steps, pageRounds) {
		var ms float64
		target := fmt.Sprintf(pageTarget, step[0])
		if err := t.until(step[0], target); err != nil {
			return out, err
		}
		if err := t.eval(fmt.Sprintf(pagePress, target, step[1]), &ms); err != nil {
			return out, fmt.Errorf("a click on %s: %w", step[0], err)
		}
		clicks = append(clicks, fromMillis(ms))
		if ms > 150 {
			fmt.Fprintf(os.Stderr, "bench: a click on %s takes %.0f ms\n", step[0], ms)
		}
		if err := t.until("the answer to "+step[0], pageSettled); err != nil {
			return out, err
		}
	}
	out = told(out, row{"20 devices: reaction to a click (at most 200 ms)", len(clicks), percentiles(clicks)})

	paths := []string{"/", "/devices", "/incidents", "/power", "/week", "/targets", "/jobs", "/money", "/policies", "/changes", "/devices/n00000/0"}
	worst, where := 0.0, paths[0]
	for _, path := range paths {
		var shift struct {
			Sum   float64
			Moved string
		}
		if err := t.load(url + path); err != nil {
			return out, err
		}
		if err := t.until(path, pageSettled); err != nil {
			return out, err
		}
		time.Sleep(busyEvery + time.Second) // a change of policy arrives
		if err := t.eval(pageShifts, &shift); err != nil {
			return out, fmt.Errorf("the shifts of %s: %w", path, err)
		}
		if shift.Sum > 0.01 {
			fmt.Fprintf(os.Stderr, "bench: %s shifts by %.3f: %s\n", path, shift.Sum, shift.Moved)
		}
		if shift.Sum > worst {
			worst, where = shift.Sum, path
		}
	}
	return told(out, row{"20 devices: shift of the layout (at most 0.1)", len(paths), fmt.Sprintf("%.3f, on %s", worst, where)}), nil
}
