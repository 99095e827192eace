package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

var (
	pageDevices = flag.Int("page-devices", 100_000, "devices of the fleet that the row page shows")
	pagePatient = flag.Duration("page-limit", 2*time.Minute, "how long the row page waits for any one thing before it fails")
)

const (
	perNode  = 64
	pageCalm = 5 * time.Second // A browser that has just started keeps both processors busy.
)

// work waits until nine of ten devices do what they were told, and says now and then how
// many do.
func (r *rig) work(ctx context.Context) error {
	most, rose, said := 0, time.Now(), time.Now()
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
			return nil
		}
		if busy > most {
			most, rose = busy, time.Now()
		} else if time.Since(rose) > *pagePatient {
			return fmt.Errorf("%d of %d devices work, and no more for %s; -page-limit allows longer", busy, all, *pagePatient)
		}
		if time.Since(said) > 10*time.Second {
			said = time.Now()
			fmt.Fprintf(os.Stderr, "bench: %d of %d devices work\n", busy, all)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the fleet does not get to work, %d of %d devices do: %w", busy, all, context.Cause(ctx))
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

// tab is a page of a browser of its own.
type tab struct {
	ctx   context.Context
	close func()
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
		"disable-sync", "disable-dev-shm-usage"} {
		options = append(options, chromedp.Flag(name, true))
	}
	running, kill := context.WithCancel(ctx)
	browsers, _ := chromedp.NewExecAllocator(running, options...)
	at, stop := chromedp.NewContext(browsers)
	t := &tab{ctx: at, close: func() { kill(); stop() }}
	// The first use starts the browser for the life of its context, so a deadline there would end the browser later.
	defer time.AfterFunc(*pagePatient, kill).Stop()
	if _, err := chromedp.Run(at, chromedp.Navigate("about:blank")); err != nil {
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

// until waits for an expression to hold.
func (t *tab) until(what, expression string) error {
	wait := "new Promise((done) => { const poll = () => ((" + expression + ") ? done(0) : setTimeout(poll, 50)); poll(); })"
	if _, err := inTime(t, *pagePatient, chromedp.Evaluate[[]byte](wait, chromedp.EvalAwaitPromise)); err != nil {
		return fmt.Errorf("the page does not show %s: %w", what, err)
	}
	return nil
}
