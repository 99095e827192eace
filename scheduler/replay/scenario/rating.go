package scenario

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// rating is the least that a profile is made from. hash is in milli-hashes/s of SHA-256.
type rating struct {
	kind        workload.DeviceKind
	watts, hash int64
}

const terahash = 1_000_000_000_000_000

// asics are the makers' figures of common models. Each suffix, such as Hydro or ++, makes another model.
var asics = map[string]rating{
	"s9": {workload.ASIC, 1323, 13_500 * (terahash / 1000)}, "s19": {workload.ASIC, 3250, 95 * terahash},
	"s19pro": {workload.ASIC, 3250, 110 * terahash}, "s19jpro": {workload.ASIC, 3050, 100 * terahash},
	"s19xp": {workload.ASIC, 3010, 140 * terahash}, "s21": {workload.ASIC, 3500, 200 * terahash},
	"m30s": {workload.ASIC, 3344, 88 * terahash},
}

// gpus are the watts of common chips.
var gpus = map[string]int64{"h100": 700, "a100": 400, "v100": 300, "p100": 250, "a10": 150, "t4": 70, "4090": 450, "3090": 350, "3080": 320, "3070": 220}

var (
	modelWords = regexp.MustCompile(`[\pL\d]+|\+`)
	chipNames  = regexp.MustCompile(`\b\pL\d+|\d{4,}`)
	asicMakers = []string{"bitmain", "antminer", "microbt", "whatsminer", "canaan", "avalon", "avalonminer", "bitdeer", "sealminer", "bitaxe"}
	asicSeries = regexp.MustCompile(`^(s9|[st][12]\d|m[2-7]\d)(\D|$)`)
)

// ratingOf tells as much as a model's name does. An ASIC that is not listed gets its kind alone.
func ratingOf(model workload.ModelName) rating {
	all := modelWords.FindAllString(strings.ToLower(string(model)), -1)
	words := slices.DeleteFunc(slices.Clone(all), func(w string) bool { return slices.Contains(asicMakers, w) })
	if r, listed := asics[strings.Join(words, "")]; listed {
		return r
	}
	name := strings.Join(words, " ")
	if len(words) < len(all) || asicSeries.MatchString(name) {
		return rating{kind: workload.ASIC}
	}
	for _, chip := range chipNames.FindAllString(name, -1) {
		if watts, listed := gpus[chip]; listed {
			return rating{kind: workload.GPU, watts: watts}
		}
	}
	return rating{}
}

// rating takes a model's figures from the row, else from its name.
func (t *table) rating(row int, model workload.ModelName) (r rating, err error) {
	r = ratingOf(model)
	if c := t.column("power"); t.text(row, c) != "" {
		if r.watts, err = workload.ParseWatts(t.text(row, c)); err != nil || r.watts <= 0 || r.watts > 1_000_000 {
			return r, t.bad(row, c, "the power of one device, such as 3050W")
		}
	}
	if c := t.column("hashrate"); t.text(row, c) != "" {
		if r.hash, err = workload.ParseHashrate(t.text(row, c)); err != nil || r.hash <= 0 {
			return r, t.bad(row, c, "a hashrate such as 100TH/s")
		}
		r.kind = cmp.Or(r.kind, workload.ASIC)
	}
	switch c := t.column("kind"); strings.ToLower(t.text(row, c)) {
	case "":
		r.kind = cmp.Or(r.kind, workload.GPU)
	case "gpu":
		r.kind = workload.GPU
	case "asic":
		r.kind = workload.ASIC
	default:
		return r, t.bad(row, c, "gpu or asic")
	}
	return r, nil
}

// reading is the draw and hashrate of a mining ASIC in a row of sluice gpu list. The median
// reading rates a model that nothing else does.
func (t *table) reading(row int) (r rating, mines bool) {
	r.kind = workload.ASIC
	r.watts, _ = strconv.ParseInt(t.text(row, t.column("watts")), 10, 64) // an unknown figure is empty
	r.hash, _ = strconv.ParseInt(t.text(row, t.column("hashrate_milli_per_s")), 10, 64)
	return r, t.text(row, t.column("use")) == "mining" && r.watts > 0 && r.hash > 0
}

// A GPU without a profile draws gpuWatts unless it is rated, and mines at two thirds of its power
// for what an ASIC of gpuJoules J/TH would earn.
const (
	gpuWatts  = 300
	gpuJoules = 45
)

// profile stands in for a DeviceProfile; ok is false for an ASIC that nothing rates.
func (r rating) profile(model workload.ModelName) (d config.Document, words string, ok bool) {
	text := fmt.Sprintf("modes: [{algorithm: sha256d, hashrate: %dH/s, power: %dW}]\nidle: 25W\nswitch: {warmup: 3m}", r.hash/1000, r.watts)
	words = fmt.Sprintf("%s at %s", workload.FormatHashrate(r.hash), workload.FormatWatts(r.watts))
	if r.kind == workload.GPU {
		watts := cmp.Or(r.watts, gpuWatts)
		mines := max(watts*2/3, 1)
		text = fmt.Sprintf("modes: [{algorithm: sha256d, hashrate: %dH/s, power: %dW}]\ntraining: {speed: 1, power: %dW}\nidle: %dW\nswitch: {warmup: 40s}",
			cmp.Or(r.hash/1000, mines*(terahash/1000/gpuJoules)), mines, watts, watts/14)
		words = workload.FormatWatts(watts) + " for jobs"
		if r.hash == 0 {
			words += fmt.Sprintf(", mines like an ASIC of %d J/TH", gpuJoules)
		}
	}
	docs, err := config.Parse("profile", []byte("kind: DeviceProfile\nmodel: m\n"+text))
	if err != nil {
		return d, "", false
	}
	docs[0].Name = string(model)
	return docs[0], words, true
}
