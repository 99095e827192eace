// Replay measures the worth of looking ahead: drawn fleets and jobs on recorded prices, under
// Sluice and under simpler rules. It prints one line a row and exits 1 where a goal is missed.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

var (
	rows   = flag.String("rows", "quota,peak,deadlines,none,bans,speed", "the rows to play; year plays all of the year that speed samples")
	seeds  = flag.Int("seeds", 0, "halls for each row; 0: 24, and 72 with peak charges")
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
	if os.Getenv("SLUICE_DATA") == "" || *seeds < 0 || *seeds == 1 || *months < 1 || *months > 10 {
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
	fmt.Fprintln(table, "ROW\tHALLS\tABOVE GREEDY % (95 %)\tABOVE THRESHOLD % (95 %)\tWORST HALL %\tOF FORESIGHT % (WORST)\tBROKEN\tCPU\tGOALS")
	met = true
	for row := range strings.SplitSeq(*rows, ",") {
		var line string
		var ok bool
		switch begun := processorTime(); {
		case row == "speed" || row == "year":
			line, ok, err = data.speed(row == "year")
		case goals[row] != nil:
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

// goals judge the mean gain over a simpler rule and the low end of its interval, in percent.
var goals = map[string]func(mean, low float64) bool{
	"quota":     func(mean, low float64) bool { return mean >= 5 && low > 0 },
	"peak":      func(_, low float64) bool { return low > 0 },
	"deadlines": func(_, low float64) bool { return low > 0 },
	"none":      func(mean, _ float64) bool { return mean >= -0.2 },
	"bans":      func(mean, _ float64) bool { return mean >= -0.2 },
}

var strategies = []replay.Strategy{replay.Sluice, replay.Greedy, replay.Threshold, replay.Foresight}

func (r *recorded) row(name string) (line string, met bool, err error) {
	n := cmp.Or(*seeds, 24)
	if name == "peak" { // most halls have nothing to gain and a few much, so the mean needs more of them
		n = cmp.Or(*seeds, 72)
	}
	outcomes := make([][4]*replay.Outcome, n)
	plays, ctx := errgroup.WithContext(context.Background())
	plays.SetLimit(runtime.GOMAXPROCS(0))
	for i := range outcomes {
		plays.Go(func() error {
			in, err := r.hall(name, *first+i)
			if err != nil {
				return err
			}
			s, err := scenario.Load(in)
			for k := 0; k < len(strategies) && err == nil; k++ {
				outcomes[i][k], err = replay.Play(s.Scene, strategies[k], ctx.Err)
			}
			if o := outcomes[i]; err == nil && *each {
				fmt.Fprintf(os.Stderr, "%s %2d %-32s net %8.0f, over greedy %+6.2f threshold %+6.2f foresight %+6.2f, %+v %+v\n", name, *first+i,
					in.PowerColumn+" "+in.From+" "+in.Quota+in.DemandCharge, float64(o[0].Net())/1e6, gain(o[0], o[1]), gain(o[0], o[2]), gain(o[0], o[3]), o[0].Jobs, o[0].Broken)
			}
			return err
		})
	}
	if err := plays.Wait(); err != nil {
		return "", false, err
	}
	broken := int64(0)
	for _, o := range outcomes {
		broken += o[0].Broken.Sum()
	}
	line, met = fmt.Sprint(n), broken == 0
	for _, k := range []int{1, 2} {
		mean, half, _ := against(outcomes, k)
		line, met = line+fmt.Sprintf("\t%+.2f (%+.2f to %+.2f)", mean, mean-half, mean+half), met && goals[name](mean, mean-half)
	}
	_, _, worst := against(outcomes, 1)
	short, _, shortest := against(outcomes, 3)
	return line + fmt.Sprintf("\t%+.2f\t%.1f (%.1f)\t%d", worst, 100+short, 100+shortest, broken), met && short >= -5, nil
}

// against compares Sluice with strategy k. The mean difference in money and its interval are in
// percent of that strategy's mean net. A mean of the halls' own percentages would hang on the
// halls that net next to nothing.
func against(outcomes [][4]*replay.Outcome, k int) (mean, half, worst float64) {
	var differences []float64
	base, worst := 0.0, math.Inf(1)
	for _, o := range outcomes {
		differences = append(differences, float64(o[0].Net()-o[k].Net()))
		base += math.Abs(float64(o[k].Net())) / float64(len(outcomes))
		worst = min(worst, gain(o[0], o[k]))
	}
	mean, half = interval(differences)
	return 100 * mean / base, 100 * half / base, worst
}

// gain is in percent of the other rule's net.
func gain(own, other *replay.Outcome) float64 {
	return 100 * float64(own.Net()-other.Net()) / math.Abs(float64(other.Net()))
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
	return fmt.Sprintf("1\t%s a year\t\t\t\t%d\t%s", wall, o.Broken.Sum(), used.Round(time.Second)), wall <= 10*time.Minute && o.Broken.Sum() == 0, nil
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for a wrong argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
