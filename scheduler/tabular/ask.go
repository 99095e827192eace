package tabular

import (
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Ask is what a Feed, or a person, says of a series beyond what its publisher
// wrote. What neither says is asked for.
type Options struct {
	config.FeedSource // of which the keys about a series count
	// Unit and Currency are those of the Feed: the values come in them. Both are
	// empty where somebody only looks at a file.
	Unit, Currency string
	// SiteZone is the zone of times that name none.
	SiteZone string
	// Bounded says that a person has set what is believed, so that no leap is
	// refused.
	Bounded bool
	// AnyCurrency takes a price in another currency as it is.
	AnyCurrency bool
	// Converts are the pairs of currencies for which the values are the exchange rate.
	Converts [][2]string
}

// choice tells how to answer a question: as a key of the source, and as a flag of
// sluice feed check.
func choice(err *workload.Error, key, value, more string) *workload.Error {
	return err.Hint("write %s: %s in the source (sluice feed check: --%s %s)%s", key, value, key, ShellQuote(value), more)
}

func ShellQuote(s string) string {
	if strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:=-") == "" && s != "" {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// few lists the first of many names.
func JoinNames(names []string) string {
	const most = 12
	if len(names) > most {
		return strings.Join(names[:most], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}

var (
	flagIn = pattern.New(`\(sluice feed check: (--(?:[^)']|'[^']*')*)\)(.*)$`)
	keyIn  = pattern.New(`or (\w+): `)
)

// asFlags has questions name the flags of an import, where the reader of series would
// name the keys of a feed.
func WithFlagHint(err error) error {
	if m := flagIn.FindStringSubmatch(workload.NextOf(err)); m != nil {
		return workload.Errorf(workload.KindOf(err), "%w", err).Hint("give %s%s", m[1], keyIn.ReplaceAllString(m[2], "or --$1 "))
	}
	return err
}
