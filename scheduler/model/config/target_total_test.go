package config

import (
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func targetWithKeys(t *testing.T, keys string) *Target {
	t.Helper()
	if keys == "" {
		return nil
	}
	docs, err := Parse("test.yaml", []byte("{kind: Target, name: t, "+keys+"}"))
	expect.NoError(t, err)
	return docs[0].Target
}

func TestWhichSharesGetATotal(t *testing.T) {
	const (
		mining    = "use: mining, measure: devices, max: 60%"
		lower     = "use: mining, measure: devices, max: 40%"
		jobs      = "use: training, measure: devices, min: 20%"
		amount    = "use: mining, measure: devices, max: 3 ASICs"
		lowerSoon = ", schedule: [{from: 2026-04-01, " + lower + "}]"
		jobsSoon  = ", schedule: [{from: 2026-04-01, " + jobs + "}]"
		jobsSince = ", schedule: [{from: 2026-01-01, " + jobs + "}]"
	)
	for name, c := range map[string]struct {
		stored, written string
		want            []Total
	}{
		"new for mining":                {"", mining, []Total{TotalMiners}},
		"new for a coin":                {"", "use: coin/BTC, measure: devices, min: 5%", []Total{TotalMiners}},
		"new for jobs":                  {"", jobs, []Total{TotalJobGPUs}},
		"new of power":                  {"", "use: mining, measure: power, min: 5%", []Total{TotalWork}},
		"new of revenue":                {"", "use: training, measure: revenue, min: 5%", []Total{TotalRevenue}},
		"a chosen total":                {"", mining + ", total: asics", []Total{TotalASICs}},
		"an amount":                     {"", amount, []Total{""}},
		"an amount, later a share":      {"", amount + ", schedule: [{from: 2026-04-01, max: 50%}]", []Total{TotalMiners}},
		"a share, later an amount":      {"", mining + ", schedule: [{from: 2026-04-01, max: 3 ASICs}]", []Total{TotalMiners}},
		"new with a step":               {"", mining + jobsSoon, []Total{TotalMiners, TotalJobGPUs}},
		"stored, the same":              {mining, mining, []Total{""}},
		"stored, a new bound":           {mining, lower, []Total{""}},
		"stored, a step with a bound":   {mining, mining + lowerSoon, []Total{"", ""}},
		"stored, a step for jobs":       {mining, mining + jobsSoon, []Total{"", TotalJobGPUs}},
		"stored, another use":           {jobs, mining, []Total{TotalMiners}},
		"stored, now a share":           {amount, mining, []Total{TotalMiners}},
		"stored, its total removed":     {mining + ", total: asics", mining, []Total{TotalMiners}},
		"stored, its total named":       {mining, mining + ", total: miners" + lowerSoon, []Total{TotalMiners, TotalMiners}},
		"a stored step, the same":       {mining + jobsSince, mining + jobsSince, []Total{"", ""}},
		"in place of the step in force": {mining + jobsSince, jobs, []Total{""}},
	} {
		const today = "2026-02-01"
		written := targetWithKeys(t, c.written)
		first := written.WithTotals(targetWithKeys(t, c.stored), today)
		var got []Total
		for _, span := range first.totalSpans() {
			got = append(got, *span.key)
		}
		expect.Equal(t, name, got, c.want)
		expect.Equal(t, name+", applied again", written.WithTotals(first, today), first)
		expect.Equal(t, name+", a year later", written.WithTotals(first, "2027-02-01"), first)
		expect.Equal(t, name+", the written target", written, targetWithKeys(t, c.written))
	}
}

func TestOnlyTheNamesOfDefaultTotalsNeedVersion17(t *testing.T) {
	for total, want := range map[Total]int{TotalJobGPUs: 17, TotalMiners: 17, TotalWork: 17, TotalRevenue: 17, TotalASICs: 0, TotalCap: 0, "": 0} {
		expect.Equal(t, string(total), total.Since(), want)
	}
}

func TestOnlyMiningIsAShareOfTheMiners(t *testing.T) {
	wantFault(t, "{kind: Target, name: t, use: training, measure: devices, min: 5%, total: miners}", "miners needs the use mining or a coin")
}

func TestOnlyADefaultTotalCanBeLeftOut(t *testing.T) {
	const mining = "use: mining, measure: devices, max: 60%"
	for keys, want := range map[string]string{"": "", mining + ", total: miners": mining, mining + ", total: asics": mining + ", total: asics"} {
		written := targetWithKeys(t, keys)
		expect.Equal(t, keys, written.WithoutDefaultTotal(), targetWithKeys(t, want))
		expect.Equal(t, "the original", written, targetWithKeys(t, keys))
	}
}

func TestSharesWithoutATotalAreListedFromTodayOn(t *testing.T) {
	target := targetWithKeys(t, "use: mining, measure: devices, max: 60%, schedule: [{from: 2030-04-01, use: mining, measure: power, min: 1kW}, "+
		"{from: 2030-05-01, use: training, measure: devices, min: 5%}]")
	for today, want := range map[Date]map[string]string{
		"2030-03-31": {"total": "mining", "schedule[1].total": "training"},
		"2030-04-01": {"schedule[1].total": "training"},
	} {
		got := map[string]string{}
		for path, terms := range target.TermsWithoutTotal(today) {
			got[path] = terms.Use
		}
		expect.Equal(t, string(today), got, want)
	}
}
