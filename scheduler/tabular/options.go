package tabular

import (
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Options hold what a Feed or a person says about a series, beyond what its file states. If neither settles a
// question, the reader returns an error that asks it.
type Options struct {
	config.FeedSource // Only the keys that describe a series are used.
	// Unit and Currency are those in which the values are returned. If both are empty, the file's own apply.
	Unit, Currency string
	// SiteZone is the zone of times that do not state one.
	SiteZone string
	// Bounded turns off the check for jumps, because a person has set limits for the values.
	Bounded bool
	// AnyCurrency accepts prices in another currency, without converting them.
	AnyCurrency bool
	// Converts lists the pairs of currencies for which the values serve as the exchange rate.
	Converts [][2]string
}

// withChoiceHint adds a hint that answers the error's question, both as a key of the source and as a flag of
// sluice feed check.
func withChoiceHint(err *workload.Error, key, value, more string) *workload.Error {
	return err.Hint("write %s: %s in the source (sluice feed check: --%s %s)%s", key, value, key, ShellQuote(value), more)
}

// ShellQuote quotes a word for a POSIX shell, unless it is safe without quotes.
func ShellQuote(s string) string {
	if strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:=-") == "" && s != "" {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// JoinNames joins up to twelve names for a message, and mentions that there are others.
func JoinNames(names []string) string {
	const maxNames = 12
	if len(names) > maxNames {
		return strings.Join(names[:maxNames], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}

var (
	flagHintPattern = pattern.New(`\(sluice feed check: (--(?:[^)']|'[^']*')*)\)(.*)$`)
	keyPattern      = pattern.New(`or (\w+): `)
)

// WithFlagHint rewrites a hint about a Feed's keys so that it names only flags. Commands that read a file
// without a Feed use it.
func WithFlagHint(err error) error {
	if m := flagHintPattern.FindStringSubmatch(workload.NextOf(err)); m != nil {
		return workload.Errorf(workload.KindOf(err), "%w", err).Hint("give %s%s", m[1], keyPattern.ReplaceAllString(m[2], "or --$1 "))
	}
	return err
}
