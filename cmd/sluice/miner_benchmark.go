package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent"
	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/stratum/practice"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/workload"
)

// benchmarkFlags are what a benchmark is told.
type benchmarkFlags struct {
	file, name, algorithm, uuid, wallet, precision, dir string
	pools, serials                                      []string
	cap                                                 int64
	warmUp, limit                                       time.Duration
}

func minerBenchmark(a *app) *cobra.Command {
	var b benchmarkFlags
	cmd := &cobra.Command{
		Use: "benchmark", Short: "Measure a device's hashrate with a miner and an algorithm", Args: arguments(),
		Long: "Measure a device's hashrate with a miner and an algorithm, from the shares that a\n" +
			"pool accepts. The run ends when the 95 % interval is within --precision, or after\n" +
			"--limit. It prints the rate with that interval. Shares arrive by chance: n shares\n" +
			"give a precision of about 2/sqrt(n), so 3 % needs about 4,300.\n\n" +
			"Without --pool, the miner uses the built-in practice pool (sha256d only). Without\n" +
			"-f, the practice miner runs on the processor. The result is saved for this\n" +
			"machine's agent, which must be stopped. A running agent measures by itself: see\n" +
			"`sluice agent devices`.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := a.checkView(); err != nil {
				return err
			}
			return a.benchmark(cmd.Context(), b)
		},
	}
	f := cmd.Flags()
	f.VarP((*once)(&b.file), "file", "f", "file with the Miner document; - for standard input")
	f.StringVar(&b.name, "miner", "", "which Miner of the file; default the only one")
	f.StringVar(&b.algorithm, "algorithm", "sha256d", "algorithm to mine")
	f.StringVar(&b.uuid, "device", "", "UUID of the device, as sluice agent devices lists it; default the processor")
	f.StringArrayVar(&b.serials, "serial", nil, "port with hashing chips, as PATH[,model=bm1370][,chips=4]")
	f.StringArrayVar(&b.pools, "pool", nil, "pool endpoint; repeat for more, in order of preference")
	f.StringVar(&b.wallet, "wallet", "benchmark", "wallet or account at the pool")
	f.Int64Var(&b.cap, "power-cap", 0, "limit of the device's draw in watts; 0 = none")
	f.StringVar(&b.precision, "precision", "3%", "stop when the 95 % interval is within this much of the rate")
	f.DurationVar(&b.warmUp, "warm-up", 30*time.Second, "time left out at the beginning")
	f.DurationVar(&b.limit, "limit", 30*time.Minute, "longest time to measure")
	f.StringVar(&b.dir, "data-dir", "/var/lib/sluice/agent", "data directory of this machine's agent")
	a.addViewFlags(cmd)
	return cmd
}

func (a *app) benchmark(ctx context.Context, b benchmarkFlags) error {
	precision, err := workload.ParseShare(b.precision)
	if err != nil || precision <= 0 {
		return usagef("--precision %q is not a share above nothing, such as 3%%", b.precision)
	}
	if agent.AgentRuns(b.dir) {
		return workload.Errorf(workload.Conflict, "the agent of %s runs, and may want the device", b.dir).
			Hint("a running agent measures by itself: `sluice agent devices`; or stop it first")
	}
	order, err := a.benchmarkOrder(b)
	if err != nil {
		return err
	}
	m := agent.Measurement{Order: order, WarmUp: b.warmUp, Limit: b.limit, Precision: precision, Out: io.Discard}
	if m.Self, err = os.Executable(); err != nil {
		return err
	}
	if b.uuid != "" || len(b.serials) > 0 {
		if m.Devices, m.Device, err = benchmarkDevice(ctx, b); err != nil {
			return err
		}
		defer m.Devices.Close()
	} else {
		m.Device = workload.Device{UUID: "cpu", Driver: "cpu"}
	}
	if len(b.pools) == 0 {
		if b.algorithm != "sha256d" {
			return usagef("the practice pool only knows sha256d").Hint("give --pool")
		}
		// Eight shares a second: precise soon, and no burden to anybody.
		pool, err := practice.NewPool(practice.PoolConfig{Listen: "127.0.0.1:0", ShareEvery: 125 * time.Millisecond})
		if err != nil {
			return err
		}
		ctx, stop := context.WithCancel(ctx)
		done := make(chan error, 1)
		go func() { done <- pool.Run(ctx) }()
		defer func() { stop(); <-done }()
		m.Order.Endpoints = []string{"stratum+tcp://" + pool.Addr()}
	}
	if cli.IsTerminal(a.err) && a.forPeople() {
		m.Progress = func(now workload.Benchmark) {
			fmt.Fprintf(a.err, "\r%s +- %s %% by %d shares in %d s   ", workload.FormatHashrate(now.Hashrate), workload.Decimal(int64(now.HalfWidth())*100, 1), now.Shares, now.Seconds)
		}
		defer fmt.Fprintln(a.err)
	}
	e, end, err := agent.Measure(ctx, m)
	if err != nil {
		return err
	}
	if err := agent.KeepMeasured(b.dir, e); err != nil {
		fmt.Fprintf(a.err, "not kept for the agent: %v\n", err)
	}
	result, _ := e.Benchmark()
	return a.showBenchmark(result, end)
}

// benchmarkOrder is what the catalogue entry says of the miner.
func (a *app) benchmarkOrder(b benchmarkFlags) (workload.MineOrder, error) {
	order := workload.MineOrder{Coin: "benchmark", Algorithm: b.algorithm, Pool: "benchmark", Wallet: b.wallet, Endpoints: b.pools, PowerCap: b.cap, Miner: "practice",
		Command: []string{"sluice", "practice", "miner", "--pool", "{pool.endpoint}", "--worker", "{wallet.address}", "--api", "127.0.0.1:{api.port}", "--duty-ppm", "900000"}}
	if b.file == "" {
		return order, nil
	}
	d, err := a.minerOf(b.file, b.name)
	if err != nil {
		return order, err
	}
	if !slices.Contains(d.Miner.Algorithms, b.algorithm) {
		return order, workload.Errorf(workload.Invalid, "miner %s does not know %s", d.Name, b.algorithm).Hint("it knows %s", strings.Join(d.Miner.Algorithms, ", "))
	}
	order.Miner, order.Version, order.Command = d.Name, d.Miner.Version, commandOf(d)
	order.API = d.Miner.API.Order()
	return order, nil
}

// benchmarkDevice finds the device, and refuses one that is at work.
func benchmarkDevice(ctx context.Context, b benchmarkFlags) (*device.Set, workload.Device, error) {
	ports, err := parsePorts(b.serials)
	if err != nil {
		return nil, workload.Device{}, err
	}
	set := device.NewSet("benchmark", realDrivers(ports...), nil, 0)
	status := set.Discover(ctx)
	for _, d := range set.Devices() {
		if d.UUID != b.uuid && !(b.uuid == "" && d.Driver == "serial") {
			continue
		}
		pids, _ := set.Processes(ctx, d.ID)
		if len(pids) > 0 {
			err = workload.Errorf(workload.Conflict, "device %s is used by %d processes", d.UUID, len(pids))
		} else if !d.Health.Usable() {
			err = workload.Errorf(workload.Unavailable, "device %s is %s: %s", d.UUID, d.Health, d.Note)
		}
		if err != nil {
			set.Close()
		}
		return set, d, err
	}
	set.Close()
	for _, s := range status {
		if r := s.Report(); r.State != workload.DriverOK && r.State != workload.DriverAbsent {
			return nil, workload.Device{}, workload.Errorf(workload.NotFound, "no device %s; driver %s is %s: %s", b.uuid, r.Driver, r.State, r.Text)
		}
	}
	return nil, workload.Device{}, workload.Errorf(workload.NotFound, "no device %s on this machine", b.uuid).Hint("sluice agent devices")
}

func (a *app) showBenchmark(b workload.Benchmark, end string) error {
	if !a.forPeople() {
		raw, err := json.Marshal(struct {
			workload.Benchmark
			HalfWidth workload.PPM `json:"half_width_ppm"`
			End       string       `json:"end"`
		}{b, b.HalfWidth(), end})
		if err != nil {
			return err
		}
		return a.showJSON(raw)
	}
	l := lines{a: a}
	l.add("device", "%s", clean(b.UUID))
	l.add("miner", "%s, %s", clean(strings.TrimSpace(b.Miner+" "+b.Version)), b.Algorithm)
	l.add("hashrate", "%s", benchmarkWords(b))
	if b.Watts >= 0 {
		l.add("power", "%d W, %s per joule", b.Watts, strings.TrimSuffix(workload.FormatHashrate(b.PerJoule), "/s"))
	}
	l.add("ended by", "%s", end)
	l.print()
	return nil
}

// benchmarkWords is a figure with its interval.
func benchmarkWords(b workload.Benchmark) string {
	return fmt.Sprintf("%s, 95 %% interval %s to %s, %d shares in %d s", workload.FormatHashrate(b.Hashrate), workload.FormatHashrate(b.Low), workload.FormatHashrate(b.High), b.Shares, b.Seconds)
}
