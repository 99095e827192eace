package tabular

import (
	"maps"
	"math/big"
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// maxReading is above any meter's count in watt-hours, and refuses an id that was taken for a reading.
const maxReading = 1e13

// sample is a row's value in watt-hours or watts.
type sample struct {
	*interval
	value *big.Rat
	unit  *readingUnit
}

func newReading(from, to int64, wattHours *big.Rat) Reading {
	return Reading{workload.Instant(from * 1000), workload.Instant(to * 1000), wattHours}
}

// toReadings converts the values of one register to energy.
func (m *meterReader) toReadings(times *meterTimes) ([]Reading, error) {
	samples, err := m.readSamples(times)
	if err != nil || len(samples) == 0 {
		return nil, err
	}
	cumulative, err := m.isCumulative(times.Table, samples)
	if err != nil {
		return nil, err
	}
	if cumulative {
		return m.differences(times.Table, samples)
	}
	if err := times.setBounds(); err != nil {
		return nil, err
	}
	return m.energies(times, samples)
}

func (m *meterReader) readSamples(times *meterTimes) ([]sample, error) {
	t, limit := times.Table, big.NewRat(maxReading, 1)
	samples := make([]sample, 0, len(times.intervals))
	for i, in := range times.intervals {
		text := trimCell(Cell(t.Rows[in.row], m.roles.Value))
		if IsMissing(text) {
			continue
		}
		digits, beside := SplitAmount(text)
		number, _ := m.format.Normalize(digits)
		value, ok := new(big.Rat).SetString(number)
		if !ok || (beside != "" && unitNamed(beside) == nil) {
			return nil, workload.Errorf(workload.Invalid, "%s: %q is not a number", t.RowLocation(in.row), text).Hint("leave the field empty if there is no reading")
		}
		unit, err := m.rowUnit(t, in.row, beside)
		if err != nil {
			return nil, err
		}
		value.Mul(value, big.NewRat(unit.size, 1))
		if value.Cmp(limit) > 0 {
			return nil, workload.Errorf(workload.Invalid, "%s: %s %s is too large for a meter reading", t.RowLocation(in.row), digits, unit.name).Hint("check the column and its unit")
		}
		samples = append(samples, sample{&times.intervals[i], value, unit})
	}
	if n := len(times.intervals) - len(samples); n > 0 {
		m.note("%q has no value in %s", t.Columns[m.roles.Value], display.Count(int64(n), "row"))
	}
	return samples, nil
}

// isCumulative reports whether the values are a running total. The register's name and its values must both say so.
// If only one of them does, it asks.
func (m *meterReader) isCumulative(t *Table, samples []sample) (bool, error) {
	first, last, column := samples[0], samples[len(samples)-1], t.Columns[m.roles.Value]
	isPower := slices.ContainsFunc(samples, func(s sample) bool { return s.unit.isPower() })
	if isPower && m.opts.Values == "cumulative" {
		return false, ask(workload.Errorf(workload.Invalid, "%s: %q is power, which has no running total", t.HeaderLocation(), column), question{key: "values"})
	}
	if isPower || m.opts.Values != "" {
		return m.opts.Values == "cumulative", nil
	}
	rises, falls := 0, 0
	for i, s := range samples[1:] {
		switch s.value.Cmp(samples[i].value) {
		case 1:
			rises++
		case -1:
			falls++
		}
	}
	named := cumulativeWords.MatchString(SplitWords(column)) ||
		slices.ContainsFunc(m.labels, func(c int) bool { return cumulativeWords.MatchString(Cell(t.Rows[first.row], c)) })
	mostlyRises := rises >= 7 && rises > 10*falls // A total falls where it is reset.
	onlyRises := rises > 0 && rises == len(samples)-1
	creeps := onlyRises && new(big.Rat).Quo(last.value, big.NewRat(11, 10)).Cmp(first.value) < 0 && first.value.Cmp(big.NewRat(1e6, 1)) >= 0
	switch {
	case named && (mostlyRises || onlyRises):
		return true, nil
	case mostlyRises, creeps, named && falls <= 1:
		return false, ask(workload.Errorf(workload.Invalid, "%s: %q goes from %s to %s: it may be a running total, or the energy of each interval",
			t.HeaderLocation(), column, Cell(t.Rows[first.row], m.roles.Value), Cell(t.Rows[last.row], m.roles.Value)), question{key: "values", values: []string{"cumulative", "interval"}})
	}
	return false, nil
}

// differences returns the energy between the values of a running total.
func (m *meterReader) differences(t *Table, samples []sample) (readings []Reading, err error) {
	if len(samples) == 1 {
		return nil, workload.Errorf(workload.Invalid, "%s: cannot compute energy from a single value of a running total", t.RowLocation(samples[0].row)).Hint("export a longer period")
	}
	for i, s := range samples[1:] {
		before := samples[i]
		energy := new(big.Rat).Sub(s.value, before.value)
		from, to := max(before.stamp, before.to), max(s.stamp, s.to) // An interval's total is that at its end.
		if energy.Sign() < 0 || to <= from {
			return nil, workload.Errorf(workload.Invalid, "%s: the running total decreases from %s to %s", t.RowLocation(s.row), Cell(t.Rows[before.row], m.roles.Value), Cell(t.Rows[s.row], m.roles.Value)).
				Hint("correct the line; if the meter was replaced or reset, name the old and the new one in a column called meter")
		}
		readings = append(readings, newReading(from, to, energy))
	}
	m.note("%q is read as a running total in %s", t.Columns[m.roles.Value], samples[0].unit.name)
	return readings, nil
}

// energies returns the energy of each interval, from its energy or its mean power.
func (m *meterReader) energies(times *meterTimes, samples []sample) ([]Reading, error) {
	column := times.Columns[m.roles.Value]
	readings := make([]Reading, 0, len(samples))
	lengths := map[int64]bool{}
	var drawn, fedIn int64
	for _, s := range samples {
		seconds := s.to - s.from
		lengths[seconds] = true
		if s.unit.isPower() {
			// The power of a whole day is usually its peak.
			if seconds >= 23*3600 || times.lengthAssumed {
				return nil, workload.Errorf(workload.Invalid, "%s: cannot compute energy from a single power value for a day", times.RowLocation(s.row)).Hint("export the energy, or the load profile")
			}
			s.value.Mul(s.value, big.NewRat(seconds, 3600))
		}
		switch s.value.Sign() {
		case 1:
			drawn++
		case -1:
			fedIn++
			s.value.SetInt64(0)
		}
		readings = append(readings, newReading(s.from, s.to, s.value))
	}
	if fedIn > 0 && drawn == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: no value of %q is above zero", times.RowLocation(samples[0].row), column).Hint("remove the minus signs if this energy was drawn, or the rows if it was fed in")
	}
	if fedIn > 0 {
		m.note("left out as fed in: %s below zero", display.Count(fedIn, "reading"))
	}
	quantity, edge := "energy", "begin"
	if samples[0].unit.isPower() {
		quantity = "mean power"
	}
	if times.ends {
		edge = "end"
	}
	var minutes []string
	for _, seconds := range slices.Sorted(maps.Keys(lengths)) {
		minutes = append(minutes, workload.Digits(big.NewRat(seconds, 60), 2))
	}
	m.note("%q is read as %s in %s; its times %s intervals of %s minutes", column, quantity, samples[0].unit.name, edge, JoinNames(minutes))
	return readings, nil
}
