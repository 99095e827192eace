// Package display formats figures and short lists as text for people.
package display

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func BytesWords(n int64) string {
	switch {
	case n < 0:
		return Unknown
	case n < 10<<30:
		return fmt.Sprintf("%d MiB", n>>20)
	default:
		return fmt.Sprintf("%d GiB", n>>30)
	}
}

// GroupBy groups the items that have the same key, in the order of their first appearance.
func GroupBy[T any, K comparable](items []T, key func(T) K) [][]T {
	var groups [][]T
	index := map[K]int{}
	for _, item := range items {
		i, ok := index[key(item)]
		if !ok {
			i = len(groups)
			index[key(item)] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], item)
	}
	return groups
}

// Some names the first few.
func Some(list []string) string {
	const few = 5
	if len(list) > few {
		return strings.Join(list[:few], ", ") + fmt.Sprintf(" and %d more", len(list)-few)
	}
	return strings.Join(list, ", ")
}

// DriverWords says how a driver fares and what to do about it.
func DriverWords(driver, state string, devices int64, text, next string) string {
	s := fmt.Sprintf("%s %s, %d devices", driver, state, devices)
	if driver == workload.CheckSite || driver == workload.CheckDisk || driver == workload.CheckCDI {
		s = driver + " " + state
	}
	if text != "" {
		s += ": " + text
	}
	if next != "" && state != string(workload.DriverAbsent) {
		s += "; " + next
	}
	return s
}

// Estimated marks a figure that rests on prices that are not published.
func Estimated(text string, published bool) string {
	if published {
		return text
	}
	return "~" + text
}

// Drawn shows watts; a tilde marks those that nobody measures.
func Drawn(watts int64, estimated bool) string {
	if estimated && watts >= 0 {
		return "~" + Known(watts)
	}
	return Known(watts)
}

func FirstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}

func Cents[M ~int64](micro M) string { return workload.Decimal(int64(micro), 2) }

func OfCap(now, limit int64) string {
	if limit < 0 {
		return Watts(now) + ", no cap"
	}
	return Watts(now) + " of " + Watts(limit)
}

// What is not known is shown as a dash, never as zero.
const Unknown = "-"

func PerHour(micro int64, currency string) string {
	return workload.RateOf("", workload.Rate(micro)).Show(currency)
}

func Share(ppm int64) string { return workload.Share("", workload.PPM(ppm)).Show("") }

func PerKWh(micro int64, currency string) string { return workload.Price("", micro).Show(currency) }

func Span(ms int64) string { return workload.FormatSpan(time.Duration(ms) * time.Millisecond) }

func Watts(w int64) string {
	if w < 0 {
		return Unknown
	}
	return workload.FormatWatts(w)
}

func Known(v int64) string {
	if v < 0 {
		return Unknown
	}
	return strconv.FormatInt(v, 10)
}

func Dash(s string) string {
	if s == "" {
		return Unknown
	}
	return s
}

// Stamp is the form for programs: RFC 3339 in UTC.
func Stamp(ms int64) string {
	if ms == 0 {
		return ""
	}
	return workload.Instant(ms).Time().Format(time.RFC3339)
}

func Count(n int64, singular string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %ss", n, singular)
}
