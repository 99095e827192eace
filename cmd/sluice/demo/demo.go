// Package demo implements `sluice dev`, which runs a server and simulated nodes in one process.
package demo

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/agent/mining/stratum/practice"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/minercmd"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/examples"
	"github.com/sluice-project/sluice/scheduler"
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// options are the flags of `sluice dev`.
type options struct {
	dir, http, grpc, ready string
	nodes, gpus, asics     int
	noSim, noJobs          bool
	hashprice, power       string
	region, fx             string
	speed                  int64
	level                  string
	origins                []string
	// plain says that a flag chooses devices, prices, jobs or speed, so that the story is not told.
	plain bool
	// fleetFlag names a given flag that chooses devices.
	fleetFlag string
}

const defaultSpeed = 240

// These flags choose what the story would choose.
var (
	fleetFlags  = []string{"nodes", "gpus-per-node", "asics", "no-sim"}
	scriptFlags = []string{"no-jobs", "power", "hashprice", "speed"}
)

// Command returns the command `sluice dev`.
func Command(a *command.App) *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use: "dev", Short: "Run a demo cluster with simulated devices in this terminal", Args: cobra.NoArgs,
		Long: "Run a small demo cluster in this terminal: etcd, a server, agents with simulated\n" +
			"devices and this machine's real GPUs, a practice pool, and example jobs that run\n" +
			"as real processes. Ctrl-C ends it and leaves nothing behind, unless you give\n" +
			"--data-dir.\n\n" +
			"By default the demo plays a scenario: a simulated site with three weeks of\n" +
			"accounting history, where jobs come and go and prices change. If you give a flag\n" +
			"that chooses devices, prices, jobs or speed, you get a plain cluster instead,\n" +
			"with no history and with up to three example jobs.",
		Example: "  sluice dev\n" +
			"  sluice dev --nodes 2 --gpus-per-node 8 --no-jobs",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validateAndSetDefaults(cmd.Flags().Changed); err != nil {
				return err
			}
			if set := a.Env("SLUICE_ORIGINS"); set != "" && !cmd.Flags().Changed("origins") { // A server reads the same variable.
				o.origins = strings.Split(set, ",")
			}
			return runDemo(cmd.Context(), a, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.dir, "data-dir", "", "keep data here; default: a temporary directory that is deleted on exit")
	f.StringVar(&o.http, "http", "127.0.0.1:7080", "address of the dashboard and REST; port 0 takes a free one")
	f.StringVar(&o.grpc, "grpc", "127.0.0.1:7070", "address for the command line and agents; port 0 takes a free one")
	f.IntVar(&o.nodes, "nodes", 4, "number of simulated GPU nodes")
	f.IntVar(&o.gpus, "gpus-per-node", 4, "number of simulated GPUs on each node")
	f.IntVar(&o.asics, "asics", 0, "simulated ASICs, on a node of their own; default 4 unless --nodes is given")
	f.StringVar(&o.ready, "ready-file", "", "write JSON with addresses and environment here once ready")
	f.BoolVar(&o.noSim, "no-sim", false, "no simulated devices")
	f.BoolVar(&o.noJobs, "no-jobs", false, "start a plain cluster without example jobs")
	f.StringVar(&o.hashprice, "hashprice", "", "recorded BTC hashprice series, CSV or JSON, as FILE or FILE:COLUMN; in USD/TH/day unless it says its unit")
	f.StringVar(&o.power, "power", "", "recorded electricity price series, CSV or JSON; in USD/MWh unless it says its unit")
	f.StringVar(&o.region, "region", "", "column of --power, or a part of its name")
	f.StringVar(&o.fx, "fx", "", "exchange rate: USD for one unit of a recorded series' currency, such as 1.08")
	f.Int64Var(&o.speed, "speed", defaultSpeed, "speed of the demo's clock, as a multiple of real time; gives a plain cluster without history")
	f.StringSliceVar(&o.origins, "origins", nil, "web origins that may call the REST API with a token (CORS), such as http://localhost:5173; * for all")
	f.StringVar(&o.level, "log-level", "", "log level: debug, info, warn or error; default: error in the default scenario, otherwise warn")
	return cmd
}

func (o *options) validateAndSetDefaults(flagGiven func(string) bool) error {
	switch {
	case o.nodes < 0 || o.gpus < 0 || o.asics < 0:
		return cli.Usagef("--nodes, --gpus-per-node and --asics must not be negative")
	case o.nodes*o.gpus+o.asics > 512:
		return cli.Usagef("too many simulated devices: %d; the limit is 512, because each mining device runs a process", o.nodes*o.gpus+o.asics)
	case o.speed < 1 || o.speed > 100_000:
		return cli.Usagef("--speed %d is not between 1 and 100000", o.speed)
	}
	if i := slices.IndexFunc(fleetFlags, flagGiven); i >= 0 {
		o.fleetFlag = fleetFlags[i]
	}
	o.plain = o.fleetFlag != "" || slices.ContainsFunc(scriptFlags, flagGiven)
	level := "error" // The story's faults are staged, and its incidents show them.
	if o.plain {
		level = "warn"
	}
	o.level = cmp.Or(o.level, level)
	if !flagGiven("asics") && (!flagGiven("nodes") || o.hashprice != "") {
		o.asics = 4
	}
	if o.noSim {
		o.nodes, o.gpus, o.asics = 0, 0, 0
	}
	return nil
}

// cluster is the state of a running `sluice dev`. Each component registers its cleanup with onClose when created.
type cluster struct {
	a             *command.App
	o             options
	log           *slog.Logger
	dir           string
	marketMorning workload.Instant
	submitted     workload.Instant // The script's jobs before this instant are submitted.
	story         *script          // It is nil in a plain cluster.
	server        *scheduler.Server
	narrator      *narrator
	pool          *practice.Pool
	token         string
	customers     []customerLogin
	cleanups      []func() error
}

func runDemo(ctx context.Context, a *command.App, o options) (err error) {
	started := time.Now()
	log, err := command.Logger(a.Err, o.level)
	if err != nil {
		return err
	}
	d := &cluster{a: a, o: o, log: log, marketMorning: morningOf(workload.InstantOf(time.Now()))}
	defer func() { err = errors.Join(err, d.close()) }()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if err := d.prepare(ctx, cancel); err != nil {
		return err
	}
	parts, ctx := errgroup.WithContext(ctx)
	run := func(f func(context.Context) error) { parts.Go(func() error { return f(ctx) }) }
	run(d.pool.Run)
	run(d.server.Run)
	run(d.saveClockRegularly)
	fleet, err := d.populate(ctx, run)
	if err == nil {
		err = d.announceReady(ctx, time.Since(started), fleet)
	}
	if err == nil && d.story != nil {
		run(d.runStory)
	}
	if err == nil {
		<-ctx.Done()
	}
	cancel(nil)
	if ended := parts.Wait(); err == nil && ended != nil && !errors.Is(ended, context.Canceled) {
		err = ended
	}
	if cause := context.Cause(ctx); err == nil && cause != nil && !errors.Is(cause, context.Canceled) {
		err = cause
	}
	return err
}

func (d *cluster) onClose(f func() error) { d.cleanups = append(d.cleanups, f) }

func (d *cluster) close() error {
	var errs []error
	for _, f := range slices.Backward(d.cleanups) {
		errs = append(errs, f())
	}
	return errors.Join(errs...)
}

// prepare creates the data directory, the files of demo prices, the practice mining pool and the server.
func (d *cluster) prepare(ctx context.Context, onFatal func(error)) error {
	d.dir = d.o.dir
	if d.dir == "" {
		dir, err := os.MkdirTemp("", "sluice-dev-")
		if err != nil {
			return err
		}
		d.dir = dir
		d.onClose(func() error { return os.RemoveAll(dir) })
	}
	dir, err := filepath.Abs(d.dir)
	if err != nil {
		return err
	}
	d.dir = dir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return workload.Errorf(workload.Invalid, "data directory: %w", err)
	}
	base, err := d.marketStartTime()
	if err != nil {
		return err
	}
	if err := d.chooseHall(base); err != nil {
		return err
	}
	if err := d.writePriceFiles(); err != nil {
		return err
	}
	if d.pool, err = startPool(); err != nil {
		return err
	}
	d.onClose(func() error { d.pool.Close(); return nil })
	conf := scheduler.Config{
		ID: "dev", Dir: d.serverDir(), GRPC: d.o.grpc, HTTP: d.o.http, Raft: "127.0.0.1:0", Bootstrap: true,
		Volatile: d.o.dir == "", Replay: true, Held: true, Demo: true,
		Origins: d.o.origins, Version: release.Version(), Fatal: onFatal, Log: d.log}
	if d.story != nil && d.isNew() {
		if err := d.seedPast(ctx, conf); err != nil {
			return err
		}
	}
	d.submitted, conf.Clock = base, part.NewClock(base, d.o.speed)
	if d.server, err = scheduler.New(conf); err != nil {
		return err
	}
	d.onClose(d.server.Close)
	return nil
}

// startPool starts a pool on the address of `sluice practice pool`, so that the example policy
// works in a demo. It uses another port if that one is taken.
func startPool() (*practice.Pool, error) {
	conf := practice.PoolConfig{Listen: minercmd.PracticePoolAddr, ShareEvery: 5 * time.Second, Seed: 1}
	pool, err := practice.NewPool(conf)
	if errors.Is(err, syscall.EADDRINUSE) {
		conf.Listen = ""
		return practice.NewPool(conf)
	}
	return pool, err
}

// morningOf returns 10:00 UTC on the given day. The demo's market always starts then, when all mining is profitable.
// During the evening peak of power prices a new user would find every miner idle.
func morningOf(at workload.Instant) workload.Instant {
	return at - at%(24*workload.HourMillis) + 10*workload.HourMillis
}

// writePriceFiles writes the demo's power prices and hashprices as CSV files into the data directory.
func (d *cluster) writePriceFiles() error {
	type files map[string]func(io.Writer, workload.Instant) error
	writers, start := files{"power.csv": feed.WriteDemoPower, "hashprice.csv": feed.WriteDemoHashprice}, d.marketMorning
	if d.story != nil {
		writers, start = files{"prices.csv": feed.WriteStoryPrices}, d.story.opening
	}
	for name, write := range writers {
		var b bytes.Buffer
		if err := write(&b, start); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(d.dir, name), b.Bytes(), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// buildPolicy returns the demo's policy with its placeholders filled in, and with the user's series in
// place of the synthetic ones.
func (d *cluster) buildPolicy() ([]config.Document, error) {
	file := "demo/policy.yaml"
	if d.story != nil {
		file = "demo/story.yaml"
	}
	text, err := examples.Files.ReadFile(file)
	if err != nil {
		return nil, err
	}
	filled := strings.NewReplacer("{data}", d.dir, "{pool}", d.pool.Addr()).Replace(string(text))
	docs, err := config.Parse(file, []byte(filled))
	if err != nil {
		return nil, err
	}
	if d.o.power != "" {
		if docs, err = d.useRecordedPrices(docs, "demo-power", d.o.power, d.o.region, tabular.Flags{"column": "--region"}); err != nil {
			return nil, err
		}
	}
	if d.o.hashprice != "" {
		file, column, _ := strings.Cut(d.o.hashprice, ":")
		if docs, err = d.useRecordedPrices(docs, "btc-hashprice", file, column, tabular.Flags{"column": "--hashprice " + file + ":"}); err != nil {
			return nil, err
		}
	}
	return docs, nil
}

// useRecordedPrices changes the price feed with the given name to read a column of a file of recorded prices. Prices in
// another currency are converted at the rate of --fx, because the demo has no exchange rates.
func (d *cluster) useRecordedPrices(docs []config.Document, name, file, column string, flags tabular.Flags) ([]config.Document, error) {
	file, err := filepath.Abs(file)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(docs, func(doc config.Document) bool { return doc.Kind == config.KindFeed && doc.Name == name })
	f := *docs[i].Feed
	readOptions := feed.OptionsOf(config.NewSet(docs...), docs[i], config.FeedSource{File: file, Column: column})
	readOptions.AnyCurrency = true
	s, err := tabular.ReadSeriesFile(file, readOptions)
	if err != nil {
		return nil, flags.Advise(err)
	}
	for _, note := range s.Notes {
		fmt.Fprintf(d.a.Err, "note: %s: %s\n", file, cli.Clean(note))
	}
	if s.Currency == "BTC" { // Prices in BTC are refused, because they are far from the dollar prices that the feed expects.
		return nil, workload.Errorf(workload.Invalid, "%s:1: column %q is in BTC, not in %s", file, s.Column, f.Currency).Hint("name another column, as --hashprice FILE:COLUMN does")
	}
	if s.Currency != "" && s.Currency != f.Currency {
		if d.o.fx == "" {
			return nil, workload.Errorf(workload.Invalid, "%s: column %q is in %s, but the demo's currency is %s", file, s.Column, s.Currency, f.Currency).
				Hint("give the price of 1 %s in %s, for example --fx 1.08", s.Currency, f.Currency)
		}
		rate := config.Feed{Sources: []config.FeedSource{{Value: d.o.fx}}, Currency: f.Currency}
		f.FX = "demo-" + strings.ToLower(s.Currency)
		f.Currency, f.Unit = s.Currency, strings.Replace(f.Unit, f.Currency, s.Currency, 1)
		if !slices.ContainsFunc(docs, func(doc config.Document) bool { return doc.Kind == config.KindFeed && doc.Name == f.FX }) {
			docs = append(docs, config.Document{Kind: config.KindFeed, Name: f.FX, Feed: &rate})
		}
	}
	f.Sources = []config.FeedSource{{File: file, Column: column}}
	f.Gate.Stale = 72 * time.Hour
	docs[i].Feed = &f
	return docs, nil
}

// applyPolicy stores the demo's policy. In a reused directory it keeps the user's changes, and
// renews only the documents that name this run's ports.
func (d *cluster) applyPolicy(ctx context.Context) error {
	docs, err := d.buildPolicy()
	if err != nil {
		return err
	}
	have, err := d.server.PolicySource().Load(ctx)
	if err != nil {
		return err
	}
	var edits []config.Edit
	stored := config.NewSet(have.Documents...)
	for i := range docs {
		if kept := stored.Pool(workload.PoolName(docs[i].Name)); kept != nil && docs[i].Pool != nil {
			docs[i].Pool.LastResort = kept.LastResort // Keep the stored value, because a cluster from an earlier release refuses this key.
			docs[i].Pool.Priority = kept.Priority
		}
		if len(have.Documents) == 0 || renewedAtStart(docs[i], stored) {
			edits = append(edits, config.Edit{Put: &docs[i]})
		}
	}
	revision, err := d.server.PolicySource().Apply(ctx, config.Batch{Edits: edits, Actor: "dev", At: workload.InstantOf(time.Now())}, config.AnyRevision)
	if err != nil {
		return err
	}
	// Wait until the energy price is known. Devices that join before that would briefly be left
	// idle for lack of a price.
	return d.server.WaitFor(ctx, func(v *state.View) bool {
		_, priced := v.EnergyPrice(site)
		return v.Revision >= revision && (priced || len(have.Documents) > 0)
	})
}

// populate adds the policy, users, nodes and jobs, and waits for the first plan.
func (d *cluster) populate(ctx context.Context, run func(func(context.Context) error)) (fleet, error) {
	if err := d.server.Ready(ctx); err != nil {
		return fleet{}, err
	}
	var err error
	if d.token, err = d.server.IssueToken(ctx, "person", "dev", []string{"admin"}, 0, "dev"); err != nil {
		return fleet{}, err
	}
	if err := d.applyPolicy(ctx); err != nil {
		return fleet{}, err
	}
	if err := d.issueCustomerLogins(ctx); err != nil {
		return fleet{}, err
	}
	d.narrator = newNarrator(d.server.View())
	fl, err := d.startAgents(ctx, run)
	if err != nil {
		return fl, err
	}
	if err := d.server.WaitFor(ctx, func(v *state.View) bool { return joinedDevices(v) >= fl.devices }); err != nil {
		return fl, err
	}
	if d.story == nil && !d.o.noJobs && d.o.nodes > 0 {
		if err := d.submitExamples(ctx); err != nil {
			return fl, err
		}
	}
	d.submitArrivals(ctx, d.server.MarketNow())
	// Scheduling starts only after the example jobs are submitted. Devices that had begun to mine
	// would keep the jobs waiting until their minimum mining time is over.
	d.server.Begin()
	if d.story != nil {
		d.awaitOpening(ctx)
	}
	return fl, d.server.WaitFor(ctx, func(v *state.View) bool { return fl.devices == 0 || v.Plan.ID > 0 })
}

// joinedDevices counts the devices whose agents have joined. The nodes of the story's past had no agent.
func joinedDevices(v *state.View) (devices int) {
	for _, n := range v.Nodes.Refs() {
		if n.Instance != "" {
			devices += len(n.Devices)
		}
	}
	return devices
}

func (d *cluster) submitExamples(ctx context.Context) error {
	if d.server.HasJobs() {
		return nil // A reused directory already has its jobs.
	}
	for _, name := range []string{"jobs/pair.yaml", "jobs/small.yaml", "jobs/background.yaml"} {
		text, err := examples.Files.ReadFile(name)
		if err != nil {
			return err
		}
		spec, err := config.ParseJob(name, text)
		if err != nil {
			return err
		}
		if _, _, err := d.server.Propose(ctx, state.Command{Actor: "dev", Submit: &state.JobSubmitted{Spec: spec, YAML: string(text)}}); err != nil && workload.KindOf(err) != workload.Invalid {
			return err // Invalid is ignored above, because a small fleet has no room for every example.
		}
	}
	return nil
}

// readyFile is the JSON that is written to the path of --ready-file once the demo is ready for use.
type readyFile struct {
	HTTP    string            `json:"http"`
	Env     map[string]string `json:"env"`
	Pid     int               `json:"pid"`
	Seconds float64           `json:"seconds"`
	DataDir string            `json:"data_dir"`
}

// announceReady writes the CA file, prints the banner and writes the ready file.
func (d *cluster) announceReady(_ context.Context, took time.Duration, fl fleet) error {
	ca := filepath.Join(d.dir, "ca.pem")
	if err := os.WriteFile(ca, d.server.CAPEM(), 0o600); err != nil {
		return err
	}
	// Batch scripts that call squeue or sbatch are given the file's name: a token
	// itself has no place in a job's document.
	token := filepath.Join(d.dir, "token")
	if err := os.WriteFile(token, []byte(d.token+"\n"), 0o600); err != nil {
		return err
	}
	url := d.server.PageURL()
	env := map[string]string{"SLUICE_ADDR": d.server.GRPCAddr(), "SLUICE_TOKEN": d.token, "SLUICE_TOKEN_FILE": token, "SLUICE_CACERT": ca}
	d.printBanner(took, url, env, fl) // The banner comes first, because a script reads it once the file exists.
	if d.o.ready != "" {
		data, err := json.Marshal(readyFile{HTTP: url, Env: env, Pid: os.Getpid(), Seconds: took.Seconds(), DataDir: d.dir})
		if err != nil {
			return err
		}
		// Whoever waits for the file must never read half of it.
		if err := atomicfile.Write(d.o.ready, append(data, '\n'), atomicfile.Options{Mode: 0o600, Temp: d.o.ready + ".new"}); err != nil {
			return err
		}
		d.onClose(func() error { return os.Remove(d.o.ready) })
	}
	sessions.TuneGC() // This comes last, because starting makes much garbage.
	return nil
}

const gainCaveat = `          Yours may be far less. In this invented hall, mining pays well on
          idle GPUs, and the grid pays for a pause every evening.
`

func (d *cluster) printBanner(took time.Duration, url string, env map[string]string, fl fleet) {
	out, v := d.a.Out, d.server.View()
	afterwards := "leaves nothing behind"
	if d.o.dir != "" {
		afterwards = "keeps its data"
	}
	fmt.Fprintf(out, "sluice dev is ready after %.1f s.  Ctrl-C ends it and %s.\n\n", took.Seconds(), afterwards)
	fmt.Fprintf(out, "  page    %s/#token=%s\n", url, d.token)
	fmt.Fprintf(out, "  fleet   %s\n", fl.description)
	if fl.realGPUs != "" {
		fmt.Fprintf(out, "  GPUs    %s\n", fl.realGPUs)
	}
	if d.story != nil {
		d.server.Book(func(b *ledger.Book) { fmt.Fprint(out, describeBooks(b, v.Policy.Cluster().Currency)) })
		fmt.Fprint(out, gainCaveat)
		fmt.Fprintf(out, "  jobs    %d so far, by tenants (teams and customers); yours come next\n", v.NextJob-1)
	}
	fmt.Fprintf(out, "  pool    stratum+tcp://%s\n", d.pool.Addr())
	fmt.Fprintf(out, "  market  %d x real time; prices and money are simulated, miners and jobs run\n", d.o.speed)
	fmt.Fprintf(out, "  data    %s\n", d.dir)
	for _, c := range d.customers {
		fmt.Fprintf(out, "\n  The customer %s %s. See its view in a private window:\n  %s/#token=%s\n", c.name, c.buys, url, c.token)
	}
	fmt.Fprint(out, "\nIn another terminal:\n\n")
	fmt.Fprintf(out, "  export SLUICE_ADDR=%s SLUICE_CACERT=%s SLUICE_TOKEN_FILE=%s\n",
		env["SLUICE_ADDR"], workload.ShellQuote(env["SLUICE_CACERT"]), workload.ShellQuote(env["SLUICE_TOKEN_FILE"]))
	// TZ gives the commands the clock of the story and the dashboard.
	fmt.Fprintf(out, "  export SLUICE_TOKEN=%s TZ=%s\n", env["SLUICE_TOKEN"], v.Policy.Zone())
	if dir := programDir(); dir != "" {
		fmt.Fprintf(out, "  export PATH=%s:\"$PATH\"\n", workload.ShellQuote(dir))
	}
	fmt.Fprintf(out, "\n  sluice device list\n  sluice example train | sluice job submit -\n  sluice explain device %s\n\n", fl.exampleDevice)
	if d.story != nil {
		fmt.Fprintf(out, "What happens in the simulated hall, by the market's clock (%s):\n\n", v.Policy.Zone())
	}
}

// describeBooks returns the banner's lines with the net and the gain of all hours in the books.
func describeBooks(b *ledger.Book, currency string) string {
	hours := b.HoursSince(0)
	net, gain, millis := ledger.Total(hours...).Net(), workload.Money(0), int64(0)
	for _, h := range hours {
		gain, millis = gain+h.Gain, millis+h.Millis
	}
	share := ""
	if without := net - gain; without > 0 {
		share = fmt.Sprintf(" (%+.0f %%)", 100*float64(gain)/float64(without))
	}
	return fmt.Sprintf("  books   %d simulated days: net %s %s\n  gain    %s %s%s against the baseline without Sluice\n",
		millis/int64(day), workload.Decimal(int64(net), 0), currency, workload.Decimal(int64(gain), 0), currency, share)
}

// programDir returns this program's directory, or "" if a shell already finds it as `sluice`.
func programDir() string {
	self, err := os.Executable()
	if err != nil {
		return ""
	}
	if found, err := exec.LookPath("sluice"); err == nil {
		ours, err1 := os.Stat(self)
		theirs, err2 := os.Stat(found)
		if err1 == nil && err2 == nil && os.SameFile(ours, theirs) {
			return ""
		}
	}
	return filepath.Dir(self)
}
