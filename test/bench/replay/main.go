// Replay measures Sluice's gain: drawn fleets and jobs on recorded prices, with Sluice and
// without it. It prints one line a row and exits 1 where a goal is missed.
package main

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

var (
	rows   = flag.String("rows", "asics,quota,peak,deadlines,none,bans,fixedcap,speed", "the rows to play; year plays all of the year that speed samples")
	seeds  = flag.Int("seeds", 24, "halls for each row")
	first  = flag.Int("first", 1, "the first seed")
	months = flag.Int("months", 1, "months for each hall")
	each   = flag.Bool("v", false, "print every hall")
)

func main() {
	flag.Parse()
	met, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "replay:", err)
	}
	if err != nil || !met {
		os.Exit(1)
	}
}

func run() (met bool, err error) {
	if os.Getenv("SLUICE_DATA") == "" || *seeds < 2 || *months < 1 || *months > 10 {
		return false, fmt.Errorf("SLUICE_DATA has to name the folder with replay/*.csv, -seeds at least 2 and -months 1 to 10")
	}
	data, err := readRecorded(filepath.Join(os.Getenv("SLUICE_DATA"), "replay"))
	if err != nil {
		return false, err
	}
	if data.work, err = os.MkdirTemp("", "replay"); err != nil {
		return false, err
	}
	defer os.RemoveAll(data.work)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "ROW\tHALLS\tNET WITHOUT\tGAIN\tWORST HALL\tGAIN % (95 %)\tBEYOND IDLE GPUS % (95 %)\tOF FORESIGHT %\tBROKEN\tCPU\tGOALS")
	met = true
	for row := range strings.SplitSeq(*rows, ",") {
		var line string
		var ok bool
		switch begun := processorTime(); {
		case row == "speed" || row == "year":
			line, ok, err = data.speed(row == "year")
		case row == "fixedcap":
			line, ok, err = data.fixedCap()
			line += "\t" + (processorTime() - begun).Round(time.Second).String()
		case slices.Contains(hallRows, row):
			line, ok, err = data.row(row)
			line += "\t" + (processorTime() - begun).Round(time.Second).String()
		default:
			err = fmt.Errorf("there is no row %q", row)
		}
		if err != nil {
			return false, err
		}
		fmt.Fprintf(os.Stderr, "played %s\n", row)
		fmt.Fprintf(table, "%s\t%s\t%s\n", row, line, map[bool]string{true: "met", false: "MISSED"}[ok])
		met = met && ok
	}
	return met, nil
}

var hallRows = []string{"asics", "quota", "peak", "deadlines", "none", "bans"}

// result is one hall's net under four strategies, in its currency a year.
type result struct {
	sluice, without, gpusMining, foresight float64
	broken                                 int64
}

// row has no goal for the gain, which is published as it comes out. Sluice has to keep all rules, lose nothing on
// average, and come within 5 % of foresight.
func (r *recorded) row(name string) (line string, met bool, err error) {
	results := make([]result, *seeds)
	plays, ctx := errgroup.WithContext(context.Background())
	plays.SetLimit(runtime.GOMAXPROCS(0))
	for i := range results {
		plays.Go(func() (err error) {
			results[i], err = r.play(ctx, name, *first+i)
			return err
		})
	}
	if err := plays.Wait(); err != nil {
		return "", false, err
	}
	var gains, beyond []float64
	var without, sluice, foresight float64
	var broken int64
	for _, h := range results {
		gains, beyond = append(gains, h.sluice-h.without), append(beyond, h.sluice-h.gpusMining)
		without, sluice, foresight, broken = without+h.without, sluice+h.sluice, foresight+h.foresight, broken+h.broken
	}
	without /= float64(len(results))
	gain, _ := interval(gains)
	line = fmt.Sprintf("%d\t%.0f\t%+.0f\t%+.0f\t%s\t%s\t%.1f\t%d", len(results), without, gain, slices.Min(gains), percentOf(gains, without), percentOf(beyond, without), 100*sluice/foresight, broken)
	return line, broken == 0 && gain >= 0 && sluice >= 0.95*foresight, nil
}

func (r *recorded) play(ctx context.Context, row string, seed int) (result, error) {
	in, err := r.hall(row, seed)
	if err != nil {
		return result{}, err
	}
	s, err := scenario.Load(in)
	if err != nil {
		return result{}, err
	}
	gpusMining := s.Steps()[0].After
	outcomes := map[replay.Strategy]*replay.Outcome{}
	for _, strategy := range []replay.Strategy{replay.Sluice, replay.WithoutSluice, gpusMining, replay.Foresight} {
		if outcomes[strategy] != nil {
			continue
		}
		if outcomes[strategy], err = replay.Play(s.Scene, strategy, ctx.Err); err != nil {
			return result{}, err
		}
	}
	net := func(strategy replay.Strategy) float64 {
		o := outcomes[strategy]
		return float64(replay.PerYear(o.Net(), len(o.Hours))) / 1e6
	}
	own, other := outcomes[replay.Sluice], outcomes[replay.WithoutSluice]
	h := result{net(replay.Sluice), net(replay.WithoutSluice), net(gpusMining), net(replay.Foresight), own.Broken.Sum()}
	if *each {
		fmt.Fprintf(os.Stderr, "%s %2d %-32s without %8.0f, gain %+7.0f, beyond idle GPUs %+7.0f, over foresight %+7.0f, %+v %+v; without: %+v %+v\n", row, seed,
			in.PowerColumn+" "+in.From+" "+in.Quota+in.DemandCharge, h.without, h.sluice-h.without, h.sluice-h.gpusMining, h.sluice-h.foresight, own.Jobs, own.Broken, other.Jobs, other.Broken)
	}
	return h, nil
}

// percentOf states differences against the mean net, with their interval. A mean of the halls' own percentages would
// hang on the halls that net next to nothing.
func percentOf(differences []float64, net float64) string {
	mean, half := interval(differences)
	return fmt.Sprintf("%+.2f (%+.2f to %+.2f)", 100*mean/net, 100*(mean-half)/net, 100*(mean+half)/net)
}

// interval is the mean and the half width of its 95 % interval, by Student's t.
func interval(sample []float64) (mean, half float64) {
	n, squares := float64(len(sample)), 0.0
	for _, v := range sample {
		mean += v / n
	}
	for _, v := range sample {
		squares += (v - mean) * (v - mean)
	}
	t := []float64{12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.20, 2.18, 2.16, 2.14, 2.13} // the last errs on the wide side
	return mean, t[min(len(sample)-2, len(t)-1)] * math.Sqrt(squares/(n-1)/n)
}

// speed times 10,000 devices under a quota, for a year or for its first ten days.
func (r *recorded) speed(year bool) (line string, met bool, err error) {
	in, err := r.large(year)
	if err != nil {
		return "", false, err
	}
	s, err := scenario.Load(in)
	if err != nil {
		return "", false, err
	}
	begun, used := time.Now(), processorTime()
	o, err := replay.Play(s.Scene, replay.Sluice, func() error { return nil })
	if err != nil {
		return "", false, err
	}
	used = processorTime() - used
	aYear := func(d time.Duration) time.Duration {
		return (d * 8760 / time.Duration(len(o.Hours))).Round(time.Second)
	}
	wall := aYear(time.Since(begun))
	fmt.Fprintf(os.Stderr, "%d hours of %d devices and %d jobs: a year at this rate takes %s, and %s of processor time\n", len(o.Hours), s.Start.Devices.Len(), o.Jobs.Submitted, wall, aYear(used))
	return fmt.Sprintf("1\t%s a year\t\t\t\t\t\t%d\t%s", wall, o.Broken.Sum(), used.Round(time.Second)), wall <= 10*time.Minute && o.Broken.Sum() == 0, nil
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for a wrong argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
