package plausible

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

const maxWarnings = 10

// poolFee counts in percent, which amountOf passes off as dollars.
var poolFee = Measure{0, 10, slipFactor}

// series names the amounts that replace each other.
type series struct {
	document            config.Key
	key, currency, unit string
}

// amount is one figure of a document.
type amount struct {
	series
	Measure
	text  string
	value float64
}

// CheckChange returns a warning for each implausible amount or payout address that a change of the policy brings.
func CheckChange(before, after *config.Set) (warnings []string) {
	former := map[series][]float64{}
	for d := range before.All() {
		for _, a := range amountsOf(d) {
			former[a.series] = append(former[a.series], a.value)
		}
	}
	for d := range after.All() {
		if old, _ := before.Get(d.Key()); old.Equal(d) {
			continue
		}
		if doubt := walletDoubt(before, after, d); doubt != "" {
			warnings = append(warnings, doubt)
		}
		for _, a := range amountsOf(d) {
			if doubt := a.Doubt(a.value, a.currency, former[a.series]...); doubt != "" {
				warnings = append(warnings, fmt.Sprintf("%s in %s %s", a.text, knownAs(after, d), doubt))
			}
		}
	}
	warnings = append(slices.Compact(warnings), checkTunings(before, after)...)
	if more := len(warnings) - maxWarnings; more > 0 {
		return append(warnings[:maxWarnings], fmt.Sprintf("further implausible amounts: %d", more))
	}
	return warnings
}

// knownAs returns the key by which people know a document. A dated contract goes by its site's tariff.
func knownAs(policy *config.Set, d config.Document) config.Key {
	for site := range policy.OfKind(config.KindSite) {
		if slices.Contains(policy.Contracts(site.Site), d.Tariff) {
			return config.Key{Kind: config.KindTariff, Name: site.Site.Tariff}
		}
	}
	return d.Key()
}

func amountsOf(d config.Document) (list []amount) {
	for _, added := range config.Diff(config.NewSet(), config.NewSet(d)) {
		for _, field := range added.Fields {
			if a, ok := amountOf(d, field.Path, field.New); ok {
				list = append(list, a)
			}
		}
	}
	return list
}

var (
	listIndex = pattern.New(`\[\d+\]`)
	moneyForm = pattern.New(`^(-?[\d.]+) ([A-Z]{3})(?:/(\S+))?$`)
)

// amountOf reads a value as the policy renders it. It reports false for one that is no money, cap or fee.
func amountOf(d config.Document, path, text string) (amount, bool) {
	a := amount{series: series{document: d.Key(), key: listIndex.Get().ReplaceAllString(path, "")}, Measure: Other, text: text}
	switch {
	case d.Pool != nil && path == "fee":
		a.Measure, a.currency = poolFee, "USD"
		a.value = 100 * float64(d.Pool.Fee) / float64(workload.One)
		return a, true
	case d.Site != nil && strings.HasSuffix(path, ".cap"):
		watts, err := workload.ParseWatts(text)
		a.value = float64(watts)
		return a, err == nil
	case d.Feed != nil && a.key == "sources.value":
		a.text += " " + cmp.Or(d.Feed.Unit, d.Feed.Currency)
	case d.Tariff != nil: // A site's contracts are documents of several names.
		a.document.Name = ""
	}
	parts := moneyForm.Get().FindStringSubmatch(a.text)
	if parts == nil {
		return a, false
	}
	value, err := strconv.ParseFloat(parts[1], 64)
	a.value, a.currency, a.unit = value, parts[2], parts[3]
	if a.unit == "MWh" {
		a.value, a.unit = value/1000, "kWh"
	}
	a.Measure = measureOf(d, a.series)
	return a, err == nil
}

func measureOf(d config.Document, s series) Measure {
	switch {
	case d.Calendar != nil: // A grid in need pays any price.
		return Other
	case s.unit == "kWh" && (s.key == "bands.price" || s.key == "prices.energy" || d.Feed != nil):
		return Energy
	case s.unit == "kWh":
		return Surcharge
	case s.unit == "kW":
		return Peak
	case s.unit == "GPU-h":
		return GPUHour
	}
	return Other
}
