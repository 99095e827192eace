// Package export turns the books, as the API answers with them, into the files that other
// programs import: journals for accounting, charges in the form of FOCUS, and coin payments for
// taxes. Package sheet writes the rows.
package export

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

type booksRow = *sluicev1.BooksRow

const microUnits = 1_000_000 // One unit of money has this many micro-units.

// Rounder rounds amounts one after the other, such that they add up to their rounded sum.
type Rounder struct{ sum, rounded int64 }

// Next rounds the next amount. v is in units of 1/one, and the result is in units of 1/parts.
func (t *Rounder) Next(v, one, parts int64) int64 {
	t.sum = workload.AddClamped(t.sum, v)
	now := workload.MulDiv(max(t.sum, -t.sum)+one/parts/2, parts, one, workload.Down)
	if t.sum < 0 {
		now = -now
	}
	v, t.rounded = now-t.rounded, now
	return v
}

// Total is the sum of the results of Next.
func (t *Rounder) Total() int64 { return t.rounded }

// Hours shows milliseconds as hours, to the millionth.
func Hours(ms int64) string {
	return workload.Decimal(workload.MulDiv(ms, microUnits, workload.HourMillis, workload.Down), 6)
}

// Coins formats billionths of a coin as coins, without trailing zeros.
func Coins(nano int64) string {
	whole, part := nano/1_000_000_000, nano%1_000_000_000
	sign := ""
	if nano < 0 {
		sign, whole, part = "-", -whole, -part
	}
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%s%d.%09d", sign, whole, part), "0"), ".")
}

// ExcludeSimulated adds a filter that excludes simulated work, unless where already filters by kind.
func ExcludeSimulated(where []string) []string {
	if slices.ContainsFunc(where, func(w string) bool { return strings.HasPrefix(w, "kind=") }) {
		return where
	}
	return append([]string{"kind=real"}, where...)
}
