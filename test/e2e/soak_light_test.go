package e2e

import (
	"fmt"
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	lightKeepJobs = 100
	lightJobEvery = 3 * time.Second
	// levelWithin is by how many percent the server's memory may move once it forgets jobs.
	levelWithin = 2
)

// TestSoakLight is a campaign that needs a tenth of a core. One server runs a steady stream of jobs on
// one node, and remembers few of them. From the first job that it forgets, its memory must stay level.
// The test plays nothing without -soak.
func TestSoakLight(t *testing.T) {
	if *soakFor == 0 {
		t.Skip("this campaign needs make soak-light")
	}
	h := newHome(t)
	c := lone(h)
	s := c.servers[0]
	c.policy(h.pool())
	c.cli().apply(h.write("keep.yaml", fmt.Sprintf("kind: Cluster\nname: default\nminDwell: 1s\nmaxGrace: 5s\nkeepJobs: %d\n", lightKeepJobs)))
	c.agent("n1", "2xRTX 3080", "1xRTX 3070") // The jobs fit the former, and the latter mines.
	c.ready("n1", time.Minute)

	server := &soaked{name: "server " + s.id, pids: []int{s.pid}, page: s}
	jobs := 0
	var bounded time.Duration // The server forgot its first job at this time.
	tick := time.NewTicker(lightJobEvery)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < *soakFor; <-tick.C {
		request := state.NewRequestID(workload.Instant(time.Now().UnixMilli()), strconv.Itoa(jobs))
		if _, err := s.SubmitJob(brief(t, time.Minute), &sluicev1.SubmitJobRequest{Document: shortJob, RequestId: request}); err != nil {
			t.Fatal(err)
		}
		if jobs++; jobs%5 != 0 {
			continue
		}
		at := time.Since(began).Round(time.Second)
		list, err := s.ListJobs(brief(t, time.Minute), &sluicev1.ListJobsRequest{All: true, Rows: true})
		if err != nil {
			t.Fatal(err)
		}
		kept := len(list.GetJobs())
		if bounded == 0 && kept < jobs {
			bounded = at
		}
		server.look(t, c, at)
		t.Logf("%s: %d jobs, %d kept; %s", at, jobs, kept, memoryParts(t, c, s))
		if bounded == 0 {
			server.uses = nil
		}
	}
	if len(server.uses) < 20 {
		t.Fatalf("got %d samples after the server began to forget jobs, want 20: soak for longer", len(server.uses))
	}
	over := server.uses[len(server.uses)-1].at - bounded
	mean, hourly := growth(server.uses, func(u use) float64 { return u.rss })
	rise := hourly * over.Hours()
	figure(t, "%s: %.1f MiB resident, %+.2f %% in the %s after the kept jobs reached their bound (%d jobs, n=%d)", server.name, mean, rise, over, jobs, len(server.uses))
	// The kernel may drop pages of the program's file at any time. That is no fault, and must hide no growth.
	anonymous, hourly := growth(server.uses, func(u use) float64 { return u.anonymous })
	anonymousRise := hourly * over.Hours() * anonymous / mean
	figure(t, "%s: %.1f MiB of them are anonymous, and moved by %+.2f %% of the whole", server.name, anonymous, anonymousRise)
	if got := max(rise, math.Abs(anonymousRise)); got > levelWithin {
		t.Errorf("the server's memory moved by %.2f %%, want at most %d %%", got, levelWithin)
	}
}

// memoryParts says where a server's resident memory lies, in MiB. SQLite allocates outside the Go runtime.
func memoryParts(t *testing.T, c *cluster, s *server) string {
	t.Helper()
	resident := func(name string) float64 { return float64(s.memory(t, name)) / 1024 }
	runtime := func(name string) float64 { return c.metric(s, "go_memstats_"+name+"_bytes") / (1 << 20) }
	return fmt.Sprintf("%.2f MiB of files, %.2f anonymous; the Go runtime holds %.2f, and its heap's goal is %.2f",
		resident("RssFile"), resident("RssAnon"), runtime("sys")-runtime("heap_released"), runtime("next_gc"))
}
