package feed

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func at(text string) workload.Instant {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		panic(err)
	}
	return workload.InstantOf(t)
}

func feeds(sources ...config.FeedSource) *config.Set {
	return config.NewSet(config.Document{Kind: config.KindFeed, Name: "f", Feed: &config.Feed{Sources: sources}})
}

func TestPollURL(t *testing.T) {
	var asked atomic.Int64
	body := atomic.Value{}
	body.Store(`{"price": 2.5}`)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if r.URL.Path == "/missing" {
			http.Error(w, "no", http.StatusNotFound)
			return
		}
		fmt.Fprint(w, body.Load())
	}))
	defer srv.Close()
	now := at("2026-01-01T00:00:00Z")
	poll := func(p *Poller, src config.FeedSource) Reading {
		return p.Poll(context.Background(), feeds(src), now)[0]
	}
	src := config.FeedSource{URL: srv.URL, Path: "$.price", Every: time.Hour}
	p := &Poller{}
	if r := poll(p, src); r.Err != nil || r.Observation.Value != 2_500_000 || r.Observation.At != now {
		t.Fatalf("%+v", r)
	}
	body.Store(`{"price": 9}`)
	if r := poll(p, src); r.Observation.Value != 2_500_000 || asked.Load() != 1 {
		t.Fatalf("asked %d times within an hour: %+v", asked.Load(), r)
	}
	for name, bad := range map[string]string{"not JSON": "<html>", "too long": `{"price": 1, "pad": "` + strings.Repeat("x", maxAnswer) + `"}`, "not a number": `{"price": "high"}`, "negative": `{"price": -1}`} {
		body.Store(bad)
		if r := poll(&Poller{}, src); r.Err == nil {
			t.Errorf("%s is taken: %+v", name, r)
		}
	}
	asked.Store(0)
	p = &Poller{}
	for range 3 {
		if r := poll(p, config.FeedSource{URL: srv.URL + "/missing", Every: time.Hour}); r.Err == nil || !strings.Contains(r.Err.Error(), "404") {
			t.Fatalf("%+v", r)
		}
	}
	if asked.Load() != 1 {
		t.Errorf("an address that fails was asked %d times within an hour", asked.Load())
	}
	// The next source steps in.
	set := feeds(config.FeedSource{URL: srv.URL + "/missing"}, config.FeedSource{Value: "3"})
	if r := p.Poll(context.Background(), set, now)[0]; r.Err != nil || r.Observation.Value != 3_000_000 {
		t.Fatalf("%+v", r)
	}
}

func TestFileThatGrows(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f.csv")
	write := func(text string, age time.Duration) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		then := time.Now().Add(-age)
		if err := os.Chtimes(path, then, then); err != nil {
			t.Fatal(err)
		}
	}
	p := &Poller{}
	now := at("2026-01-01T05:00:00Z")
	want := func(micro int64) {
		t.Helper()
		r := p.Poll(context.Background(), feeds(config.FeedSource{File: path, Zone: "UTC"}), now)[0]
		if r.Err != nil || r.Observation.Value != micro {
			t.Fatalf("%+v, want %d", r, micro)
		}
	}
	head := "time,usd\n2026-01-01T00,10\n"
	write(head, time.Hour)
	want(10_000_000)
	write(head+"2026-01-01T01,4", 0) // half of 47.5
	want(10_000_000)
	write(head+"2026-01-01T01,47.5\n", 0)
	want(47_500_000)
	write(head+"2026-01-01T01,47.5\n2026-01-01T02,3", time.Hour) // at rest, the last line needs no end
	want(3_000_000)
	now = at("2025-12-31T00:00:00Z")
	if r := p.Poll(context.Background(), feeds(config.FeedSource{File: path, Zone: "UTC"}), now)[0]; r.Err == nil {
		t.Fatalf("before its beginning: %+v", r)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if r := p.Poll(context.Background(), feeds(config.FeedSource{File: path, Zone: "UTC"}), now)[0]; r.Err == nil {
		t.Fatalf("a file that is gone: %+v", r)
	}
}

// A feed takes what its file states in another power of ten, and never another
// currency.
func TestFileInAnotherUnit(t *testing.T) {
	for name, tt := range map[string]struct {
		text  string
		micro int64 // per kWh
		err   string
	}{
		"power of ten":       {"time,EUR/kWh\n2026-01-01,0.08\n", 80_000, ""},
		"of several":         {"time,USD/MWh,EUR/MWh\n2026-01-01,90,80\n", 80_000, ""},
		"JSON of one line":   {`[{"time":"2026-01-01","price":80}]`, 80_000, ""},
		"a damaged currency": {"time,price,currency\n2026-01-01,90,EURR\n", 0, `its currency "EURR" is not known`},
		"another currency":   {"time,USD/MWh\n2026-01-01,90\n", 0, `f:1: column "USD/MWh" is in USD, the feed in EUR`},
		"UTF-16":             {"\xff\xfe" + strings.Join(strings.Split("time\tEUR/MWh\r\n2026-01-01\t80\r\n", ""), "\x00") + "\x00", 80_000, ""},
		"UTF-8, marked":      {"\ufefftime,EUR/MWh\n2026-01-01,80\n", 80_000, ""},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "f")
			if err := os.WriteFile(path, []byte(tt.text), 0o600); err != nil {
				t.Fatal(err)
			}
			doc := config.Document{Kind: config.KindFeed, Name: "f", Feed: &config.Feed{Unit: "EUR/MWh", Sources: []config.FeedSource{{File: path, Zone: "UTC"}}}}
			r := (&Poller{}).Poll(context.Background(), config.NewSet(doc), at("2026-01-01T05:00:00Z"))[0]
			if tt.err != "" && (r.Err == nil || !strings.Contains(r.Err.Error(), tt.err)) || tt.err == "" && (r.Err != nil || r.Observation.Value != tt.micro) {
				t.Errorf("%+v", r)
			}
		})
	}
}

// demoSums change only with the series themselves, which people compare runs by.
var demoSums = map[string]uint32{"power": 0x394053d1, "hashprice": 0x01e23ade}

func TestDemoSeriesIsTheSameAndSane(t *testing.T) {
	start := at("2026-01-01T09:30:00Z")
	for name, write := range map[string]func(*bytes.Buffer) error{
		"power":     func(b *bytes.Buffer) error { return WriteDemoPower(b, start) },
		"hashprice": func(b *bytes.Buffer) error { return WriteDemoHashprice(b, start) },
	} {
		t.Run(name, func(t *testing.T) {
			var a, b bytes.Buffer
			if err := write(&a); err != nil {
				t.Fatal(err)
			}
			if err := write(&b); err != nil || !bytes.Equal(a.Bytes(), b.Bytes()) {
				t.Fatal("the same start gives other bytes")
			}
			if got := crc32.ChecksumIEEE(a.Bytes()); got != demoSums[name] {
				t.Errorf("the bytes have changed: %#08x", got)
			}
			header := strings.Split(strings.SplitN(a.String(), "\n", 2)[0], ",")
			text, err := tabular.Decode(name, a.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			for _, column := range header[1:] {
				s, err := tabular.ParseSeries(name, text, tabular.Options{FeedSource: config.FeedSource{Column: column}, SiteZone: "UTC"})
				if err != nil {
					t.Fatal(err)
				}
				lo, hi, below := int64(1<<62), int64(-1<<62), 0
				for _, p := range s.Points {
					v, err := workload.ParseMicro(p.Value)
					if err != nil {
						t.Fatal(err)
					}
					lo, hi = min(lo, v), max(hi, v)
					if v < 0 {
						below++
					}
				}
				if name == "power" && (lo < -30e6 || hi > 200e6 || below == 0 || below > len(s.Points)/20) {
					t.Errorf("%s: %d to %d, %d below zero", column, lo, hi, below)
				}
				if name == "hashprice" && (lo <= 0 || hi > 3*lo) {
					t.Errorf("%s: %d to %d", column, lo, hi)
				}
				if s.Span() != demoDays*dayMillis {
					t.Errorf("%s repeats after %d h", column, s.Span()/workload.HourMillis)
				}
			}
		})
	}
}
