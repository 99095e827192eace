package e2e

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

var (
	soakFor    = flag.Duration("soak", 0, "how long TestSoak runs a hall")
	soakAgents = flag.Int("soak-agents", 50, "how many agents TestSoak runs")
	soakEvery  = flag.Duration("soak-every", time.Minute, "the longest time between two faults of TestSoak")
)

// use is what a process holds at a moment.
type use struct {
	at         time.Duration
	rss        float64 // MiB
	anonymous  float64 // It is the part of a server's rss that no file backs.
	files      float64
	goroutines float64 // of a server, which tells them
	leads      bool    // a leader holds connections and goroutines for every agent
}

// soaked is a process that no fault ends, and what it held over time.
type soaked struct {
	name string
	pids []int
	page *server // where it tells its goroutines; nil = it does not
	uses []use
}

func (s *soaked) look(t *testing.T, c *cluster, at time.Duration) {
	t.Helper()
	u := use{at: at}
	for _, pid := range s.pids {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		_, rest, found := bytes.Cut(status, []byte("VmRSS:"))
		open, openErr := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
		if err != nil || openErr != nil || !found {
			t.Fatalf("%s, process %d, has ended", s.name, pid)
		}
		kib, _ := strconv.ParseFloat(string(bytes.Fields(rest)[0]), 64)
		u.rss += kib / 1024
		u.files += float64(len(open))
	}
	if s.page != nil {
		u.anonymous = float64(s.page.memory(t, "RssAnon")) / 1024
		u.leads = c.metric(s.page, "sluice_agent_sessions") > 0
		u.goroutines = c.metric(s.page, "go_goroutines")
	}
	s.uses = append(s.uses, u)
}

// metric reads one figure of a server's /metrics.
func (c *cluster) metric(s *server, name string) float64 {
	t := c.h.t
	t.Helper()
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return c.h.dial(ctx, s.id, addr) }
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: dial}}
	req, err := http.NewRequestWithContext(brief(t, time.Minute), http.MethodGet, "http://"+s.http+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+c.token)
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			v, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			if err != nil {
				t.Fatal(err)
			}
			return v
		}
	}
	t.Fatalf("%s does not tell %s:\n%s", s.id, name, tail(string(text), 300))
	return 0
}

// growth fits a line through a figure and returns its mean and its rise an hour, in
// percent of the mean.
func growth(uses []use, of func(use) float64) (mean, rise float64) {
	var x, y float64
	for _, u := range uses {
		x, y = x+u.at.Hours(), y+of(u)
	}
	n := float64(len(uses))
	x, y = x/n, y/n
	var xy, xx float64
	for _, u := range uses {
		xy += (u.at.Hours() - x) * (of(u) - y)
		xx += (u.at.Hours() - x) * (u.at.Hours() - x)
	}
	if xx == 0 || y == 0 {
		return y, 0
	}
	return y, 100 * xy / xx / y
}

// judge says how a process grew after the first hour, in a shorter run after its first third.
// A server is compared with itself in the same role.
func (s *soaked) judge(t *testing.T) {
	end := s.uses[len(s.uses)-1].at
	for role, leads := range map[string]bool{"": false, ", leading": true} {
		settled := slices.DeleteFunc(slices.Clone(s.uses), func(u use) bool { return u.at < min(time.Hour, end/3) || u.leads != leads })
		figures, faults := judgeGrowth(settled)
		for _, text := range figures {
			figure(t, "%s%s: %s", s.name, role, text)
		}
		for _, text := range faults {
			t.Errorf("%s%s: %s", s.name, role, text)
		}
	}
}

// judgeGrowth finds what grows. A leak of files or goroutines lifts their floor, in a run of any
// length, while a fault only adds peaks. The slope is judged where two hours are left: memory needs them.
func judgeGrowth(uses []use) (figures, faults []string) {
	third := len(uses) / 3
	if third < 2 {
		return nil, nil
	}
	over := uses[len(uses)-1].at - uses[0].at
	for _, f := range []struct {
		what  string
		of    func(use) float64
		most  float64 // percent an hour that are no leak
		floor float64 // by which factor the floor may rise, and by 5 more
	}{
		{"MiB resident", func(u use) float64 { return u.rss }, 1, 2},
		{"open files", func(u use) float64 { return u.files }, 5, 1.1},
		{"goroutines", func(u use) float64 { return u.goroutines }, 5, 1.1},
	} {
		mean, rise := growth(uses, f.of)
		if mean == 0 {
			continue
		}
		least := func(some []use) float64 {
			return f.of(slices.MinFunc(some, func(a, b use) int { return cmp.Compare(f.of(a), f.of(b)) }))
		}
		first, last := least(uses[:third]), least(uses[len(uses)-third:])
		text := fmt.Sprintf("%.1f %s, at least %.0f at first and %.0f at last, %+.2f %% an hour over %s (n=%d)", mean, f.what, first, last, rise, over.Round(time.Second), len(uses))
		if figures = append(figures, text); last > first*f.floor+5 || over >= 2*time.Hour && rise > f.most {
			faults = append(faults, "it grows: "+text)
		}
	}
	return figures, faults
}

func TestSoakFindsGrowth(t *testing.T) {
	for name, c := range map[string]struct {
		goroutines func(minute int) int
		grows      bool
	}{
		"level, with peaks": {func(minute int) int { return 100 + minute%3*minute }, false},
		"two a fault":       {func(minute int) int { return 100 + 2*minute }, true},
	} {
		var uses []use
		for minute := range 20 {
			uses = append(uses, use{at: time.Duration(minute) * time.Minute, goroutines: float64(c.goroutines(minute))})
		}
		if _, faults := judgeGrowth(uses); len(faults) > 0 != c.grows {
			t.Errorf("%s: %q", name, faults)
		}
	}
}

// favour gives a server the share of the processors that its unit gives it. Only root may.
func favour(t testing.TB, p *process) {
	t.Helper()
	if err := syscall.Setpriority(syscall.PRIO_PGRP, p.pid, -10); err != nil {
		t.Fatal(err)
	}
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", p.pid), []byte("-10"), 0) // where Linux shares out by session
}

// TestSoak is a campaign: three servers and fifty agents of a hall that mines
// and trains, one fault a minute, and clients whose record is judged at the end. One
// server and all agents but one are never killed: what they hold must stay level. It
// plays nothing without -soak.
func TestSoak(t *testing.T) {
	if *soakFor == 0 {
		t.Skip("this campaign needs make soak")
	}
	h := newHome(t)
	pool := "127.0.0.1:3333" // each host has one: practice never leaves a machine
	var args []string
	if os.Getuid() == 0 {
		h.wire, h.favours = newWire(t), true
	} else { // as one of 150 processes a server misses the shipped 300 ms; failover then takes 2 to 3 s
		pool, args = h.pool(), []string{"--election-timeout", "1s"}
	}
	c := trio(h, args...)
	c.policy(pool)
	var first *process // the one that suffers
	agents := &soaked{name: fmt.Sprintf("%d agents", *soakAgents-1)}
	for n := range *soakAgents {
		node := fmt.Sprintf("n%d", n+1)
		if h.wire != nil {
			h.startOn(node, "pool-"+node, nil, "practice", "pool", "--listen", pool)
		}
		// The jobs fit the former; the latter mine.
		p := c.agent(node, []string{"1xRTX 3080", "1xRTX 3070"}[n%2])
		if n == 0 {
			first = p
		} else {
			agents.pids = append(agents.pids, p.pid)
		}
	}
	for n := range *soakAgents {
		c.ready(fmt.Sprintf("n%d", n+1), time.Minute)
	}

	// The record is judged as a whole: whatever the length, some hundreds of writes.
	// Each job stays in the servers' memory.
	tr := newTrouble(t, c, first, *soakFor/120)
	tr.spared = c.servers[2]
	kept := []*soaked{agents, {name: "server " + tr.spared.id, pids: []int{tr.spared.pid}, page: tr.spared}}
	for began := time.Now(); time.Since(began) < *soakFor; {
		next := time.Now().Add(min(*soakEvery, *soakFor/30))
		tr.fault()
		time.Sleep(time.Until(next))
		for _, s := range kept {
			s.look(t, c, time.Since(began))
		}
	}
	for _, s := range kept {
		s.judge(t)
	}
	tr.end()
	if took := spreadOf(tr.killed); h.favours && (took.p50 > time.Second || took.max > 2*time.Second) {
		t.Errorf("from a leader's death to the next write: %v; the goals are p50 1 s and max 2 s", took)
	}
	poll(t, time.Minute, "the devices that no job fits mine", func() (bool, string) {
		mining := len(slices.DeleteFunc(h.works(), func(w work) bool { return w.job != "" }))
		return mining >= *soakAgents/2, fmt.Sprintf("%d of %d devices", mining, *soakAgents)
	})
}
