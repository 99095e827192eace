package docs_test

import (
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// laterCase is a document with a line KEY, and a function that shows the key's effect.
type laterCase struct {
	text string
	made func(t *testing.T, set *config.Set) any
}

const apiOfMiner = `
kind: Miner
name: m
algorithms: [a]
devices: [cpu]
args: [x]
api:
  path: /x
  hashrate: h H/s
  KEY
`

const demandOfJobs = `
kind: DeviceProfile
model: g1
training: {speed: 1, power: 300W}
idle: 20W
---
`

var later = map[string]laterCase{
	"Miner.api.transport": {apiOfMiner, readerOf},
	"Miner.api.format":    {apiOfMiner, readerOf},
	"Coin.block.hashesPerDifficulty": {`
kind: Coin
name: BTC
algorithm: sha256d
price: {feed: p}
difficulty: {feed: d}
block:
  reward: 3.125
  KEY
`, func(t *testing.T, set *config.Set) any {
		quotes := market.Quotes{"p": {Observation: market.Observation{Value: 1e12, Unit: market.UnitPrice}},
			"d": {Observation: market.Observation{Value: 1e13, Unit: market.UnitDifficulty}}}
		p, _, ok := market.Yield(set, "BTC", quotes, 0)
		if !ok {
			t.Error("the coin has no yield")
		}
		return p
	}},
	"Feed.gate.stale": {`
kind: Feed
name: f
sources: [{value: 1}]
gate:
  jump: 50%
  KEY
`, func(_ *testing.T, set *config.Set) any {
		var oldest time.Duration
		for ; !(market.Quote{}).Stale(set.Feed("f"), workload.Instant(oldest.Milliseconds())); oldest += time.Minute {
		}
		return oldest
	}},
	"Feed.sources[].every": {`
kind: Feed
name: f
sources:
- url: http://prices.example
  path: $.usd
  KEY
`, asked},
	"Target.tier": {demandOfJobs + `
kind: Target
name: t
measure: devices
of: owned
use: training
min: 50%
KEY
`, func(t *testing.T, set *config.Set) any {
		s, _ := withDevice(t, set)
		rows := planner.Compose(s.View(), set, s.At, s.Wall).Problem.Rows
		if len(rows) != 1 {
			t.Errorf("%d rows", len(rows))
		}
		return rows
	}},
	"Tariff.demandCharge.peak": {`kind: Site
name: s
zone: UTC
power: {cap: 1kW}
tariff: t
---
kind: Tariff
name: t
currency: USD
bands: [{price: 0.1 USD/kWh}]
demandCharge:
  price: 5 USD/kW
  per: month
  KEY
`, func(_ *testing.T, set *config.Set) any { return set.Tariff("t").Items()[1].Interval() }},
	"Tenant.isolation": {demandOfJobs + `
kind: Tenant
name: default
KEY
`, func(t *testing.T, set *config.Set) any {
		s, do := withDevice(t, set)
		spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}}}
		job := do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec}}).Job
		do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Group: 1, Job: job, Reason: workload.Why(workload.CodeJob),
			Devices: []state.Seat{{Device: "n1/0", Epoch: s.Devices.At("n1/0").Epoch}}}}}})
		v := s.View()
		return nodeplan.For(v, nodeplan.NewOutlook(v, s.At), "c", "n1", s.Wall).Assignments[0].Train.Isolation
	}},
}

func readerOf(t *testing.T, set *config.Set) any {
	r, err := mining.NewReader(set.Miner("m").API.Order())
	if err != nil {
		t.Fatal(err)
	}
	return r.API
}

// answer is a server without a socket.
type answer func()

func (a answer) RoundTrip(*http.Request) (*http.Response, error) {
	a()
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"usd": 1}`))}, nil
}

// asked counts the requests to a URL during an hour of polling every second.
func asked(t *testing.T, set *config.Set) any {
	n := 0
	synctest.Test(t, func(t *testing.T) {
		p := feed.Poller{Client: &http.Client{Transport: answer(func() { n++ })}}
		for range 3600 {
			p.Poll(t.Context(), set, 0)
			time.Sleep(time.Second)
		}
	})
	return n
}

// withDevice is a cluster under a policy with one GPU.
func withDevice(t *testing.T, set *config.Set) (*state.State, func(state.Command) state.Result) {
	s := state.New()
	at := workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))
	do := func(c state.Command) state.Result {
		at++
		c.Version, c.Request, c.At, c.Wall = state.SchemaVersion, state.NewRequestID(at, "r"), at, at
		r := s.Apply(s.Index+1, c)
		if r.Error != "" || len(r.Refused) > 0 {
			t.Fatalf("refused: %+v", r)
		}
		return r
	}
	do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: set}})
	do(state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "s", Boot: "b", Instance: "i", Address: "n1:7",
		Devices: []workload.Device{{ID: "n1/0", UUID: "u", Kind: workload.GPU, Model: "g1", Driver: "sim", Sim: true, Health: workload.Healthy}}}})
	return s, do
}

// TestDefaultsFilledInLater checks that writing a documented default changes nothing.
func TestDefaultsFilledInLater(t *testing.T) {
	for _, at := range configtest.FilledLater {
		kind, path, _ := strings.Cut(at, ".")
		fields := config.Fields(config.Kind(kind))
		i := slices.IndexFunc(fields, func(f config.Field) bool { return f.Path == path })
		c, known := later[at]
		if i < 0 || !known {
			t.Errorf("%s: there is no such key, or nobody to ask", at)
			continue
		}
		made := func(line string) any {
			docs, err := config.Parse(at, []byte(strings.Replace(c.text, "KEY", line, 1)))
			if err != nil {
				t.Fatal(err)
			}
			return c.made(t, config.NewSet(docs...))
		}
		key := path[strings.LastIndexByte(path, '.')+1:]
		if without, with := made(""), made(key+": "+fields[i].Default); !reflect.DeepEqual(without, with) {
			t.Errorf("%s: without it %+v; with the default %s that the reference states %+v", at, without, fields[i].Default, with)
		}
	}
}

// TestDefaultsOfJobs checks the same for jobs, whose defaults come from package workload.
func TestDefaultsOfJobs(t *testing.T) {
	stated := 0
	for _, f := range config.Fields(config.KindJob) {
		if f.Default == "" {
			continue
		}
		stated++
		made := func(line string) workload.Spec {
			text := "kind: Job\nname: a\ngang:\n  gpus: 2\n  elastic:\n    min: 1\n    max: 2\nrun: {command: [x]}\nafter:\n- job: b\n"
			group, key := "", f.Path
			if i := strings.LastIndexByte(f.Path, '.'); i >= 0 {
				group, key = f.Path[:i], f.Path[i+1:]
			}
			switch line = key + ": " + line; group {
			case "":
				text += line + "\n"
			case "gang.elastic":
				text = strings.Replace(text, "max: 2", "max: 2\n    "+line, 1)
			case "after[]":
				text = strings.Replace(text, "- job: b", "- job: b\n  "+line, 1)
			default:
				text += group + ":\n  " + line + "\n"
			}
			spec, err := config.ParseJob(f.Path, []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return spec.Default()
		}
		plain, err := config.ParseJob("a", []byte("kind: Job\nname: a\ngang: {gpus: 2, elastic: {min: 1, max: 2}}\nrun: {command: [x]}\nafter: [{job: b}]\n"))
		if err != nil {
			t.Fatal(err)
		}
		if with := made(f.Default); !reflect.DeepEqual(plain.Default(), with) {
			t.Errorf("Job.%s: the reference states %s, which is not what holds without it", f.Path, f.Default)
		}
	}
	if stated < 5 {
		t.Errorf("only %d keys state a default", stated)
	}
}
