package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

// recorded is the series that halls are drawn from.
type recorded struct {
	dir, work              string
	power, hashprice, jobs [][]string // with their heads
}

const powerFile, hashFile, jobsFile = "power_price_hourly.csv", "btc_hashprice_daily.csv", "philly_jobs.csv"

func readRecorded(dir string) (*recorded, error) {
	r := &recorded{dir: dir}
	for name, into := range map[string]*[][]string{powerFile: &r.power, hashFile: &r.hashprice, jobsFile: &r.jobs} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		if *into, err = csv.NewReader(strings.NewReader(string(text))).ReadAll(); err != nil || len(*into) < 100 {
			return nil, fmt.Errorf("%s is no table of a hundred rows or more: %w", name, err)
		}
	}
	return r, nil
}

func (r *recorded) write(name, text string) (string, error) {
	path := filepath.Join(r.work, name)
	return path, os.WriteFile(path, []byte(text), 0o600)
}

// hall draws a market, months, days of the hashprice, a fleet and jobs. A seed gives every row
// the same hall, but that halls with deadlines have GPUs alone, and those of the row asics have none.
func (r *recorded) hall(row string, seed int) (in scenario.Inputs, err error) {
	rng := rand.New(rand.NewPCG(uint64(seed), 1))
	begins, err := time.Parse("2006-01-02T15", r.power[1][0])
	if err != nil {
		return in, err
	}
	whole := (len(r.power) - 1) / 731 // months; the first is the forecast's past
	from := time.Date(begins.Year(), begins.Month()+time.Month(1+rng.IntN(max(whole-*months, 1))), 1, 0, 0, 0, 0, time.UTC)
	in = scenario.Inputs{Power: filepath.Join(r.dir, powerFile), PowerColumn: r.power[0][1+seed%(len(r.power[0])-1)],
		Step: time.Minute, From: from.Format(time.DateOnly), To: from.AddDate(0, *months, -1).Format(time.DateOnly)}

	days := 31 * *months
	hashprice := "date,usd_per_th_day\n"
	for _, day := range r.hashprice[1+rng.IntN(max(len(r.hashprice)-1-days, 1)):] {
		hashprice += day[0] + "," + day[len(day)-1] + "\n"
	}
	gpus := []int{8 * (1 + rng.IntN(2)), 8 * (1 + rng.IntN(2))}
	fleet := fmt.Sprintf("model,count\nRTX 3080,%d\nV100,%d\n", gpus[0], gpus[1])
	if row == "asics" {
		fleet = "model,count\n"
	}
	for _, model := range []string{"S19 XP", "S19j Pro", "M30S", "S9"} {
		if n := 2 + rng.IntN(9); row != "deadlines" {
			fleet += fmt.Sprintf("%s,%d\n", model, n)
		}
	}
	jobs := r.trace(rng, float64(gpus[0]+gpus[1])*(0.15+0.15*rng.Float64()), days-3)
	quota, charge := 60+rng.IntN(21), 10+rng.IntN(11)
	switch row {
	case "quota", "asics":
		in.Quota = fmt.Sprint(quota, "%")
	case "peak":
		in.DemandCharge = fmt.Sprint(charge, " USD/kW")
	case "deadlines":
		in.Slack = time.Duration(12+rng.IntN(24)) * time.Hour
	case "bans":
		in.Policy, err = config.Parse("bans", []byte("kind: Calendar\nname: evening\nforbids: [mine]\nwindow: {days: mon-fri, hours: \"17:00-21:30\"}"))
	}
	var failed [3]error
	in.Fleet, failed[0] = r.write(fmt.Sprint(seed, "-fleet.csv"), fleet)
	in.Hashprice, failed[1] = r.write(fmt.Sprint(seed, "-hashprice.csv"), hashprice)
	if row != "asics" {
		in.Jobs, failed[2] = r.write(fmt.Sprint(seed, "-jobs.csv"), jobs)
	}
	return in, errors.Join(err, errors.Join(failed[:]...))
}

// trace draws recorded jobs of an hour to a day on up to four GPUs, at even odds over some days,
// until they keep so many GPUs busy.
func (r *recorded) trace(rng *rand.Rand, busy float64, days int) string {
	var b strings.Builder
	b.WriteString("submit_s,duration_s,gpus\n")
	for left := busy * float64(days) * 86400; left > 0; {
		job := r.jobs[1+rng.IntN(len(r.jobs)-1)]
		seconds, _ := strconv.Atoi(job[1])
		if gpus, _ := strconv.Atoi(job[2]); seconds >= 3600 && seconds <= 86400 && gpus <= 4 {
			fmt.Fprintf(&b, "%d,%d,%d\n", rng.IntN(days*86400), seconds, gpus)
			left -= float64(seconds * gpus)
		}
	}
	return b.String()
}

// large is 10,000 devices under a quota, with jobs for a tenth of the GPUs.
func (r *recorded) large(year bool) (in scenario.Inputs, err error) {
	begins, err := time.Parse("2006-01-02T15", r.power[1][0])
	days := map[bool]int{true: 365, false: 10}[year]
	in = scenario.Inputs{Power: filepath.Join(r.dir, powerFile), PowerColumn: r.power[0][1], Hashprice: filepath.Join(r.dir, hashFile), Quota: "70%",
		To: begins.AddDate(0, 0, days-1).Format(time.DateOnly)}
	var failed [2]error
	in.Fleet, failed[0] = r.write("large.csv", "model,count\nS19 XP,2000\nS19j Pro,3000\nM30S,1000\nRTX 3080,2000\nV100,2000\n")
	in.Jobs, failed[1] = r.write("large-jobs.csv", r.trace(rand.New(rand.NewPCG(1, 1)), 400, days))
	return in, errors.Join(err, failed[0], failed[1])
}
