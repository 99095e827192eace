package main

import (
	"context"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/store/books/payouts"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// ambiguousTables has files about which the reader of tables asks.
var ambiguousTables = map[string]string{
	"column":  "time,a,b\n2026-11-01T00:00Z,41,42\n2026-11-01T01:00Z,40,43\n",
	"lists":   `{"x":[{"time":"2026-11-01T00:00Z","a":41}],"y":[{"time":"2026-11-01T00:00Z","b":42}]}`,
	"where":   "time,area,value\n2026-11-01T00:00Z,a,41\n2026-11-01T00:00Z,b,42\n",
	"zone":    "time,value\n2026-11-01 09:00 EST,41\n2026-11-01 10:00 EST,40\n",
	"dates":   "time,value\n01/11/2026 00:00,41\n01/11/2026 01:00,40\n",
	"times":   "date,hour,value\n2026-11-01,3,41\n2026-11-01,4,40\n",
	"decimal": "time;value\n2026-11-01T00:00Z;41,500\n2026-11-01T01:00Z;40,500\n",
	"unit":    "time,kr/MWh\n2026-11-01T00:00Z,410\n2026-11-01T01:00Z,400\n",
	"max":     "time,value\n2026-11-01T00:00Z,41\n2026-11-01T01:00Z,410000\n2026-11-01T02:00Z,40\n",
	"twice":   "time,value\n2026-11-01T00:00Z,41\n2026-11-01T00:00Z,42\n",
}

var advisedFlag = regexp.MustCompile(`--([a-z-]+)(?: '([^']*)'| ([^ ,;]+))?`)

// checkAdvice fails if advice names a flag that a command lacks, or a key of a Feed.
func checkAdvice(t *testing.T, args []string, advice string) {
	t.Helper()
	cmd, _, err := newRoot(&command.App{Printer: output.Printer{Env: os.Getenv}}).Find(args)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range advisedFlag.FindAllStringSubmatch(advice, -1) {
		if cmd.Flag(m[1]) == nil {
			t.Errorf("%v: got the advice %q, want only flags of the command", args, advice)
		}
	}
	if strings.Contains(advice, "Feed") || strings.Contains(advice, "in the source") {
		t.Errorf("%v: got the advice %q, want none about a Feed", args, advice)
	}
}

// Each command that reads a table advises its own flags, and the flag that it advises settles the question.
func TestAdviceNamesTheCommandsFlags(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	server, err := startFake("")
	if err != nil {
		t.Fatal(err)
	}
	defer server.stop()
	env := map[string]string{"SLUICE_ADDR": server.addr, "SLUICE_CACERT": write("ca.pem", string(server.ca)), "SLUICE_TOKEN": adminToken, "XDG_CONFIG_HOME": dir}
	adviceOf := func(args []string) string {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var stderr strings.Builder
		execute(ctx, &command.App{Now: time.Now, Printer: output.Printer{Out: io.Discard, Err: &stderr, Env: func(key string) string { return env[key] }}}, args)
		_, advice, _ := strings.Cut(strings.TrimSpace(stderr.String()), "next: ")
		checkAdvice(t, args, advice)
		return advice
	}
	fleet := write("fleet.csv", "model,count,hashrate,power\nOwn make,1,100TH/s,3kW\n")
	for _, name := range testenv.Sample(slices.Sorted(maps.Keys(ambiguousTables)), 1) {
		text := ambiguousTables[name]
		file := write(name, text)
		for _, args := range [][]string{
			{"feed", "check", file},
			{"report", "invoice", "--site", "bratsk-1", "--readings", file},
			{"sim", "run", "--fleet", fleet, "--plots=", "--hashprice", "50 USD/PH/day", "--power", file},
			{"sim", "run", "--fleet", fleet, "--plots=", "--power", "0.04 USD/kWh", "--hashprice", file},
		} {
			var followed []string
			for advice := adviceOf(args); strings.HasPrefix(advice, "give --"); advice = adviceOf(args) {
				if slices.Contains(followed, advice) {
					t.Fatalf("%v: got the advice %q again, want the question settled", args, advice)
				}
				m := advisedFlag.FindStringSubmatch(advice)
				args, followed = append(args, "--"+m[1], m[2]+m[3]), append(followed, advice)
			}
		}
		dev := []string{"dev", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0"}
		if adviceOf(append(dev, "--power", file)) == "" {
			t.Errorf("dev, %s: got no advice, want some", name)
		}
		_, _, err := payouts.Read(name, []byte(text), payouts.ReadOptions{Coin: "btc"})
		checkAdvice(t, []string{"payment", "import"}, workload.NextOf(err))
	}
}
