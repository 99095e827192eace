package scenario

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// asics are the makers' watts and GH/s of common models. Each suffix, such as Hydro or ++, makes another model.
var asics = map[string][2]int64{
	"s9": {1323, 13_500}, "t19": {3150, 84_000}, "s19": {3250, 95_000}, "s19pro": {3250, 110_000}, "s19jpro": {3050, 100_000},
	"s19jpro+": {3355, 122_000}, "s19kpro": {2760, 120_000}, "s19xp": {3010, 140_000}, "s19jxp": {3247, 151_000}, "s19xphyd": {5304, 255_000},
	"t21": {3610, 190_000}, "s21": {3500, 200_000}, "s21+": {3564, 216_000}, "s21pro": {3510, 234_000}, "s21xp": {3645, 270_000},
	"s21hyd": {5360, 335_000}, "s21+hyd": {4785, 319_000}, "s21xphyd": {5676, 473_000}, "s23": {3498, 318_000}, "s23hyd": {5510, 580_000},
	"m30s": {3344, 88_000}, "m30s+": {3400, 100_000}, "m30s++": {3472, 112_000}, "m50": {3306, 114_000}, "m50s": {3276, 126_000},
	"m60": {3422, 172_000}, "m60s": {3441, 186_000}, "m60s+": {3604, 212_000}, "m63s": {7215, 390_000}, "m66s": {5513, 298_000},
	"a1246": {3420, 90_000}, "a1346": {3300, 110_000}, "a1366": {3250, 130_000}, "a1466": {3230, 150_000}, "a1566": {3420, 185_000},
}

// gpus are the watts of common chips, and of their slower cards.
var gpus = map[string]int64{
	"b200": 1000, "h200": 700, "h200 nvl": 600, "h100": 700, "h100 pcie": 350, "h100 nvl": 400, "a100": 400, "a100 pcie": 300, "v100": 300, "v100 pcie": 250,
	"p100": 250, "l40s": 350, "l40": 300, "l4": 72, "a40": 300, "a30": 165, "a10": 150, "t4": 70, "a6000": 300, "a5000": 230, "a4000": 140,
	"5090": 575, "5080": 360, "4090": 450, "4080": 320, "4070": 200, "3090": 350, "3080": 320, "3070": 220, "3060": 170, "mi300": 750,
	"b300": 1100, "h800": 700, "a800": 400, "h20": 400, "6000 ada": 300, "6000 pro": 600, "5070": 250, "mi325": 1000, "mi355": 1400,
}

var (
	modelWords   = regexp.MustCompile(`\d+\.\d+th?|[\pL\d]+|\+`)
	chipNames    = regexp.MustCompile(`\bl40s\b|\b(mi|\pL)\d+|\d{4,}`)
	gpuBrands    = regexp.MustCompile(`\b(nvidia|geforce|[rg]tx|tesla|quadro|radeon|instinct)`)
	servers      = regexp.MustCompile(`(?i)\b([dh]gx|\d{1,2} ?[x×] ?\pL+ ?\d+|\pL+ ?\d+ [x×] ?\d{1,2}$)`)
	asicMakers   = []string{"bitmain", "antminer", "microbt", "whatsminer", "canaan", "avalon", "avalonminer", "bitdeer", "sealminer", "bitaxe", "auradine", "teraflux"}
	otherMakers  = []string{"iceriver", "goldshell", "elphapex", "jasminer", "ipollo", "volcminer"} // Their machines do not mine SHA-256.
	asicSeries   = regexp.MustCompile(`^(s9|[st][12]\d|m[2-7]\d)(\D|$)`)
	otherSeries  = regexp.MustCompile(`^(l[379]|l11|ks\d|ka3|k[57]|z\d+|e9|e11|d[79]|dr\d|hs3|al\d|x5)(\D|$)`)
	asicSpelling = strings.NewReplacer(" ", "", "hydro", "hyd", "plus", "+")
	gradeWord    = regexp.MustCompile(` (\d{2,4}(?:\.\d+)?) ?(?:t|th|th s|ths)$`)
)

// ratingOf tells as much as a model's name does. An ASIC that is not listed gets its kind alone.
func ratingOf(model workload.ModelName) figures {
	all := modelWords.FindAllString(strings.ToLower(string(model)), -1)
	words := slices.DeleteFunc(slices.Clone(all), func(w string) bool { return slices.Contains(asicMakers, w) })
	name := strings.Join(words, " ")
	if listed, ok := asics[asicSpelling.Replace(gradeWord.ReplaceAllString(name, ""))]; ok {
		f := figures{kind: workload.ASIC, watts: listed[0], hash: listed[1] * (terahash / 1000)}
		if grade := gradeWord.FindStringSubmatch(name); grade != nil { // The grades of a model, such as 104T, are equally efficient.
			hash, _ := workload.ParseHashrate(grade[1] + "TH/s")
			f.watts, f.hash = workload.MulDiv(f.watts, hash, f.hash, workload.Down), hash
		}
		return f
	}
	switch {
	case otherSeries.MatchString(name) || slices.ContainsFunc(words, func(w string) bool { return slices.Contains(otherMakers, w) }):
		return figures{kind: workload.ASIC, algorithm: unknownAlgorithm}
	case len(words) < len(all) || asicSeries.MatchString(name):
		return figures{kind: workload.ASIC}
	}
	for _, chip := range chipNames.FindAllString(name, -1) {
		watts := gpus[chip]
		for _, word := range words {
			watts = cmp.Or(gpus[chip+" "+word], watts)
		}
		if watts > 0 {
			return figures{kind: workload.GPU, watts: watts}
		}
	}
	if gpuBrands.MatchString(name) {
		return figures{kind: workload.GPU}
	}
	return figures{}
}
