package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/tracing"
	"github.com/chromedp/chromedp"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

var (
	pageDevices = flag.Int("page-devices", 100_000, "devices of the large fleet that the part page shows; 0 measures only the small fleet")
	pagePatient = flag.Duration("page-limit", 2*time.Minute, "how long the part page waits for any one thing before it fails")
	pageWatched = flag.Duration("page-for", time.Minute, "how long the page is watched, and scrolled")
)

const (
	perNode    = 64
	busyEvery  = 2 * time.Second
	pageScopes = 20               // changes of the scope that are timed
	pageCalm   = 5 * time.Second  // a browser that has just started keeps both processors busy
	pageWhole  = 25 * time.Minute // for one fleet
)

// page measures a tab in a real Chromium, over 20 devices and over a large fleet.
func page() ([]row, error) {
	small, err := overFleet(5, 4, (*tab).measureSmall)
	if err != nil || *pageDevices == 0 {
		return small, err
	}
	large, err := overFleet((*pageDevices+perNode-1)/perNode, perNode, (*tab).measure)
	return append(small, large...), err
}

// overFleet measures a tab over a fleet of its own, whose policy keeps changing.
func overFleet(nodes, devices int, measure func(t *tab, url, token string) ([]row, error)) (out []row, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), pageWhole)
	defer cancel()
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM) // what it made is removed then, too
	defer stop()
	r, err := newRig(ctx, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	r.nodes, r.devices = nodes, devices
	defer func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = fmt.Errorf("a fleet of %d devices is not measured within %s: %w", nodes*devices, pageWhole, err)
		}
	}()
	if err := r.attach(); err != nil {
		return nil, err
	}
	agents := r.agents.cmd.Process
	defer context.AfterFunc(ctx, func() { _ = agents.Kill() })() // ends a wait for their answer
	in, err := r.connect(ctx, "nodes connect")
	if err != nil {
		return nil, err
	}
	out = told(out, in)
	worked, err := r.work(ctx)
	if err != nil {
		return out, err
	}
	out = told(out, worked)
	token, err := r.server.IssueToken(ctx, "person", "bench", []string{"admin"}, 0, "bench")
	if err != nil {
		return out, err
	}
	t, err := openTab(ctx, r.dir)
	if err != nil {
		return out, err
	}
	defer t.close()
	busy, rest := context.WithCancel(ctx)
	defer rest()
	go r.keepBusy(busy)
	profiled, err := profileServer(*fleetProfile)
	if err != nil {
		return out, err
	}
	rows, err := measure(t, "http://"+r.server.HTTPAddr(), token)
	return append(out, rows...), errors.Join(err, profiled())
}

// work waits until nine of ten devices do what they were told, and says now and then how
// many do.
func (r *rig) work(ctx context.Context) (row, error) {
	cpu, begun, said := cpuTime(), time.Now(), time.Now()
	most, rose := 0, begun
	for all := r.nodes * r.devices; ; {
		busy := 0
		_ = r.server.WaitFor(ctx, func(v *state.View) bool { // any view will do
			for _, d := range v.Devices.Refs() {
				if d.Settled() && d.Use.Kind != "" && d.Plan != 0 {
					busy++
				}
			}
			return true
		})
		if busy >= all*9/10 {
			return row{"they are put to work", all, fmt.Sprintf("%s, %s of CPU", millis(time.Since(begun)), millis(cpuTime()-cpu))}, nil
		}
		if busy > most {
			most, rose = busy, time.Now()
		} else if time.Since(rose) > *pagePatient {
			return row{}, fmt.Errorf("%d of %d devices work, and no more for %s; -page-limit allows longer", busy, all, *pagePatient)
		}
		if time.Since(said) > 10*time.Second {
			said = time.Now()
			fmt.Fprintf(os.Stderr, "bench: %d of %d devices work\n", busy, all)
		}
		select {
		case <-ctx.Done():
			return row{}, fmt.Errorf("the fleet does not get to work, %d of %d devices do: %w", busy, all, context.Cause(ctx))
		case <-time.After(time.Second):
		}
	}
}

// told adds rows and prints them: a run of many minutes that is ended has said something.
func told(out []row, more ...row) []row {
	for _, r := range more {
		fmt.Fprintf(os.Stderr, "bench: %s, %d: %s\n", r.what, r.n, r.figures)
	}
	return append(out, more...)
}

// keepBusy parks one node after the other, so that there is always something that the page
// has not shown yet.
func (r *rig) keepBusy(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		order := config.Document{Kind: config.KindOverride, Name: "rest", Override: &config.Override{
			Scope: &config.Scope{Node: workload.NodeID(fmt.Sprintf("n%05d", i%r.nodes))}, Use: config.OverridePark, Reason: "to have the fleet change"}}
		// What cannot be stored for once is so a moment later.
		_, _ = r.server.PolicySource().Apply(ctx, config.Batch{Actor: "bench", Edits: []config.Edit{{Put: &order}}}, config.AnyRevision)
		select {
		case <-ctx.Done():
		case <-time.After(busyEvery):
		}
	}
}

// tab is a page of a browser of its own.
type tab struct {
	ctx   context.Context
	close func()

	mu      sync.Mutex
	answers map[network.RequestID]*answer
	bytes   map[string]int64 // that came over the network, by path
	trace   []traceEvent
	traced  chan struct{} // closed once a trace is whole
}

// answer is a response that is under way.
type answer struct {
	path  string
	bytes int64
}

// count notes the bytes of the network. Chromium leaves some pieces of a body untold, and gives the sum at the end.
func (t *tab) count(event any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	add := func(a *answer, n int64) {
		a.bytes += n
		t.bytes[a.path] += n
	}
	switch e := event.(type) {
	case *network.EventResponseReceived:
		if u, err := url.Parse(e.Response.URL); err == nil {
			t.answers[e.RequestID] = &answer{path: strings.TrimPrefix(u.Path, "/api/v1/")}
			add(t.answers[e.RequestID], int64(e.Response.EncodedDataLength))
		}
	case *network.EventDataReceived:
		if a := t.answers[e.RequestID]; a != nil {
			add(a, e.EncodedDataLength)
		}
	case *network.EventLoadingFinished:
		if a := t.answers[e.RequestID]; a != nil {
			add(a, int64(e.EncodedDataLength)-a.bytes)
			delete(t.answers, e.RequestID)
		}
	}
}

// received gives the bytes since its last call, in all and by path.
func (t *tab) received() (all int64, by map[string]int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	by, t.bytes = t.bytes, map[string]int64{}
	for _, n := range by {
		all += n
	}
	return all, by
}

// sent watches an open page once its first, whole answers have come, and names the largest answers.
func (t *tab) sent() string {
	fmt.Fprintf(os.Stderr, "bench: the network is watched for %s\n", *pageWatched)
	time.Sleep(10 * time.Second)
	t.received()
	begun := time.Now()
	time.Sleep(*pageWatched)
	all, by := t.received()
	perMinute := func(n int64) float64 { return float64(n) / time.Since(begun).Minutes() / 1000 }
	paths := slices.SortedFunc(maps.Keys(by), func(a, b string) int { return cmp.Compare(by[b], by[a]) })
	var parts []string
	for _, path := range paths[:min(len(paths), 5)] {
		parts = append(parts, fmt.Sprintf("%s %.0f", path, perMinute(by[path])))
	}
	return fmt.Sprintf("%.0f kB a minute (%s)", perMinute(all), strings.Join(parts, ", "))
}

// traceEvent is one of Chromium's: a task of a thread, or the name of one.
type traceEvent struct {
	Name, Ph string
	Pid, Tid int64
	Tdur     int64 // microseconds of processor time
	Args     struct{ Name string }
}

func openTab(ctx context.Context, dir string) (*tab, error) {
	exe := ""
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if found, err := exec.LookPath(name); err == nil {
			exe = found
			break
		}
	}
	if exe == "" {
		return nil, errors.New("there is no Chromium on this machine")
	}
	options := []chromedp.ExecAllocatorOption{chromedp.ExecPath(exe), chromedp.UserDataDir(filepath.Join(dir, "chromium")), chromedp.WindowSize(1440, 1000),
		chromedp.ModifyCmdFunc(func(cmd *exec.Cmd) {
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
			cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
		})}
	for _, name := range []string{"headless", "no-sandbox", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking", "disable-component-update",
		"disable-sync", "disable-dev-shm-usage", "enable-precise-memory-info",
		"disable-back-forward-cache"} { // else each page that was left lives on beside the measured one
		options = append(options, chromedp.Flag(name, true))
	}
	running, kill := context.WithCancel(ctx)
	browsers, _ := chromedp.NewExecAllocator(running, options...)
	at, stop := chromedp.NewContext(browsers)
	t := &tab{ctx: at, close: func() { kill(); stop() }, answers: map[network.RequestID]*answer{}, bytes: map[string]int64{}}
	// The first use starts the browser for the life of its context, so a deadline there would end the browser later.
	defer time.AfterFunc(*pagePatient, kill).Stop()
	err := chromedp.Listen(at, func(event any) {
		switch e := event.(type) {
		default:
			t.count(event)
		case *tracing.EventDataCollected:
			t.mu.Lock()
			defer t.mu.Unlock()
			for _, v := range e.Value {
				var one traceEvent
				if json.Unmarshal(v, &one) == nil && (one.Ph == "X" || one.Name == "thread_name") {
					t.trace = append(t.trace, one)
				}
			}
		case *tracing.EventTracingComplete:
			t.mu.Lock()
			defer t.mu.Unlock()
			close(t.traced)
		}
	})
	if err == nil {
		err = t.open("about:blank")
	}
	if err != nil {
		t.close()
		return nil, fmt.Errorf("%s has %s to start: %w", exe, *pagePatient, err)
	}
	time.Sleep(pageCalm)
	return t, nil
}

// inTime runs an action of the browser. Past its limit, the error has the address and the text of the page.
func inTime[T any](t *tab, limit time.Duration, a chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(t.ctx, limit)
	defer cancel()
	v, err := chromedp.Run(ctx, a)
	if err == nil || ctx.Err() == nil || t.ctx.Err() != nil {
		return v, err
	}
	ctx, cancel = context.WithTimeout(t.ctx, 10*time.Second)
	defer cancel()
	shows, err := chromedp.Run(ctx, chromedp.Evaluate[string](`location.pathname + ' shows: ' + document.body.innerText.replace(/\s+/g, ' ').slice(0, 1500)`))
	if err != nil {
		shows = "the browser does not answer"
	}
	return v, fmt.Errorf("still waiting after %s (-page-limit allows longer); %s", limit, shows)
}

func (t *tab) open(address string) error {
	if _, err := inTime(t, *pagePatient, chromedp.Navigate(address)); err != nil {
		place, _, _ := strings.Cut(address, "#") // without the token
		return fmt.Errorf("opening %s: %w", place, err)
	}
	return nil
}

// eval runs an expression in the page and reads its value.
func (t *tab) eval(expression string, v any) error { return t.evalFor(0, expression, v) }

// evalFor is eval for an expression that takes so long by design.
func (t *tab) evalFor(takes time.Duration, expression string, v any) error {
	value, err := inTime(t, takes+*pagePatient, chromedp.Evaluate[[]byte](expression, chromedp.EvalAwaitPromise))
	if err != nil || v == nil {
		return err
	}
	return json.Unmarshal(value, v)
}

// command runs a command of the browser that gives nothing.
func command[P any](t *tab, c cdp.Command[P, cdp.Empty], params P) error {
	_, err := inTime(t, *pagePatient, func(ctx context.Context, target *chromedp.Target) (cdp.Empty, error) {
		return cdp.Call(ctx, target, c, params)
	})
	return err
}

// until waits for an expression to hold.
func (t *tab) until(what, expression string) error {
	if err := t.eval("new Promise((done) => { const look = () => (("+expression+") ? done(0) : setTimeout(look, 50)); look(); })", nil); err != nil {
		return fmt.Errorf("the page does not show %s: %w", what, err)
	}
	return nil
}

// tasks are what kept the page's main thread while something ran, by processor time: other
// programs of the machine do not count.
func (t *tab) tasks(run func() error) ([]time.Duration, error) {
	t.mu.Lock()
	t.trace, t.traced = nil, make(chan struct{})
	t.mu.Unlock()
	toplevel := &tracing.TraceConfig{IncludedCategories: []string{"toplevel"}}
	if err := command(t, tracing.Start, tracing.StartParams{TraceConfig: toplevel}); err != nil {
		return nil, fmt.Errorf("starting a trace: %w", err)
	}
	if err := run(); err != nil {
		return nil, err
	}
	if err := command(t, tracing.End, cdp.Empty{}); err != nil {
		return nil, fmt.Errorf("ending a trace: %w", err)
	}
	select {
	case <-t.traced:
	case <-t.ctx.Done():
		return nil, fmt.Errorf("the browser is gone: %w", context.Cause(t.ctx))
	case <-time.After(*pagePatient):
		return nil, fmt.Errorf("the trace does not end within %s", *pagePatient)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	type thread struct{ pid, tid int64 }
	main := map[thread]bool{}
	for _, e := range t.trace {
		if e.Name == "thread_name" && e.Args.Name == "CrRendererMain" {
			main[thread{e.Pid, e.Tid}] = true
		}
	}
	var out []time.Duration
	for _, e := range t.trace {
		if e.Ph == "X" && main[thread{e.Pid, e.Tid}] {
			out = append(out, time.Duration(e.Tdur)*time.Microsecond)
		}
	}
	if len(out) == 0 {
		return nil, errors.New("the trace has no task of the page")
	}
	return out, nil
}

// scroll moves the page down and up again for a while, as a wheel does, and notes the time
// between frames.
const scroll = `new Promise((done) => {
	const end = performance.now() + %d, gaps = [];
	let last = performance.now(), step = 40;
	const frame = (now) => {
		gaps.push(now - last);
		last = now;
		const before = scrollY;
		scrollBy(0, step);
		if (scrollY === before) step = -step;
		if (now < end) requestAnimationFrame(frame);
		else done({ frames: gaps.length, pauses: gaps.filter((g) => g > 100).length, longest: Math.max(...gaps) });
	};
	requestAnimationFrame(frame);
})`

// goTo presses a place of the tree and waits for the frame that shows its name, its figures
// and its lanes, and for the one in which the server has told its past.
const goTo = `new Promise((done) => {
	const items = [...document.querySelectorAll('[role=treeitem]')];
	const item = items[%d %% items.length];
	const name = item.id.slice('tree-'.length);
	const begun = performance.now();
	item.click();
	let seen = false, at = 0;
	const look = () => {
		const shown = new URLSearchParams(location.search).get('scope') ?? '';
		const hm = document.querySelector('.hm');
		if (shown === name && hm && hm.dataset.scope === name) {
			if (seen) at ||= performance.now() - begun;
			if (seen && hm.ariaBusy !== 'true') return done([at, performance.now() - begun]);
			seen = true;
		}
		requestAnimationFrame(look);
	};
	look();
})`

// measure is for a large fleet: what the tab is sent, how long it stands still while somebody scrolls,
// how soon another scope is there, and its memory.
func (t *tab) measure(server, token string) (out []row, err error) {
	// A person's browser shares no processor with the server and its agents. Here it does,
	// and goes first: they are this process group, and it has one of its own.
	if err := syscall.Setpriority(syscall.PRIO_PGRP, 0, 19); err != nil {
		return nil, err
	}
	begun := time.Now()
	if err := t.open(server + "/#token=" + token); err != nil {
		return nil, err
	}
	var first float64
	if err := t.eval(firstContent, &first); err != nil {
		return nil, fmt.Errorf("the first content: %w", err)
	}
	out = told(out, row{"first content", 1, millis(fromMillis(first))})
	if err := t.until("the fleet", "document.querySelector('.hm') && document.querySelector('.kpis')"); err != nil {
		return nil, err
	}
	bytes, _ := t.received()
	out = told(out, row{"page is drawn", 1, fmt.Sprintf("%s, %s sent", millis(time.Since(begun)), kib(bytes))})
	out = told(out, row{"sent to an open page", 1, t.sent()})

	var idle, moved struct {
		Frames, Pauses int
		Longest        float64
	}
	tasks, err := t.tasks(func() error { return t.evalFor(*pageWatched, fmt.Sprintf(scroll, pageWatched.Milliseconds()), &moved) })
	if err != nil {
		return out, fmt.Errorf("scrolling: %w", err)
	}
	long := 0
	for _, d := range tasks {
		if d > 100*time.Millisecond {
			long++
		}
	}
	out = told(out, row{"scrolling", moved.Frames, fmt.Sprintf("%d pauses over 100 ms, the longest %.0f ms", moved.Pauses, moved.Longest)},
		row{"tasks of the page meanwhile, processor time", len(tasks), fmt.Sprintf("%d over 100 ms, the longest %s", long, millis(slices.Max(tasks)))})

	var took, whole, worked []time.Duration
	for i := range pageScopes {
		var ms [2]float64 // shown, and told by the server
		tasks, err := t.tasks(func() error { return t.eval(fmt.Sprintf(goTo, 1+i*3), &ms) })
		if err != nil {
			return out, fmt.Errorf("scope %d: %w", i+1, err)
		}
		var sum time.Duration
		for _, d := range tasks {
			sum += d
		}
		took, whole = append(took, time.Duration(ms[0]*float64(time.Millisecond))), append(whole, time.Duration(ms[1]*float64(time.Millisecond)))
		worked = append(worked, sum)
		time.Sleep(500 * time.Millisecond)
	}
	out = told(out, row{"another scope is shown", len(took), percentiles(took)}, row{"its past is told by the server", len(whole), percentiles(whole)}, row{"work of the page for that, processor time", len(worked), percentiles(worked)})

	if err := command(t, heapprofiler.CollectGarbage, cdp.Empty{}); err != nil {
		return out, err
	}
	var heap int64
	if err := t.eval("performance.memory.usedJSHeapSize", &heap); err != nil {
		return out, err
	}
	private, err := t.renderer()
	if err != nil {
		return out, err
	}
	out = told(out, row{"memory of the tab", 1, fmt.Sprintf("%s private, %s of it in JavaScript", mib(private), mib(heap))})

	// An empty page tells what of the pauses is the machine's.
	if err := t.open("data:text/html,<body style='height:9000px'>"); err != nil {
		return out, err
	}
	if err := t.evalFor(*pageWatched, fmt.Sprintf(scroll, pageWatched.Milliseconds()), &idle); err != nil {
		return out, fmt.Errorf("scrolling an empty page: %w", err)
	}
	return told(out, row{"scrolling an empty page beside it", idle.Frames, fmt.Sprintf("%d pauses over 100 ms, the longest %.0f ms", idle.Pauses, idle.Longest)}), nil
}

func kib(n int64) string { return fmt.Sprintf("%.0f kB", float64(n)/1000) }

// renderer is the private memory of the largest process that draws pages for this browser.
func (t *tab) renderer() (most int64, err error) {
	browser := chromedp.FromContext(t.ctx).Browser.Process().Pid
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		return 0, err
	}
	for _, file := range files {
		line, _ := os.ReadFile(file) // it may have ended
		if !strings.Contains(string(line), "--type=renderer") {
			continue
		}
		var pid int
		if _, err := fmt.Sscanf(file, "/proc/%d/", &pid); err != nil {
			return 0, err
		}
		if group, err := syscall.Getpgid(pid); err != nil || group != browser {
			continue
		}
		_, private := rollup(pid)
		most = max(most, private)
	}
	if most == 0 {
		return 0, errors.New("no process of the page was found")
	}
	return most, nil
}
