package tabular

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// question is an error that a flag can answer. Its cause has the hint for a Feed's document.
type question struct {
	error
	flagHint string // This is the hint for a command that reads a file without a Feed.
}

func (q question) Unwrap() error { return q.error }

// withHints tells how to answer an error's question, both in a Feed and with a flag. Both hints end in more.
func withHints(err *workload.Error, inFeed, flag, more string) error {
	return question{err.Hint("%s (sluice feed check: %s)%s", inFeed, flag, more), "give " + flag + more}
}

// withChoiceHint suggests a value for a key of the source, or for the flag of the same name.
func withChoiceHint(err *workload.Error, key, value, more string) error {
	return withHints(err, fmt.Sprintf("write %s: %s in the source", key, value), "--"+key+" "+ShellQuote(value), more)
}

// withEitherHint adds a hint that offers two values for a setting, as a key of the Feed or as a flag.
// afterFirst explains the first value.
func withEitherHint(err *workload.Error, key, first, afterFirst, second string) error {
	hinted := withChoiceHint(err, key, first, fmt.Sprintf("%s, or %s: %s", afterFirst, key, second))
	return question{hinted, fmt.Sprintf("give --%[1]s %[2]s%[3]s, or --%[1]s %[4]s", key, first, afterFirst, second)}
}

// WithFlagHint replaces a hint about a Feed's keys with one that names only flags. Commands that read a file
// without a Feed use it.
func WithFlagHint(err error) error {
	if q, ok := errors.AsType[question](err); ok {
		return workload.Errorf(workload.KindOf(err), "%w", err).Hint("%s", q.flagHint)
	}
	return err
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
