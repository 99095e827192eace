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
	key      string // This flag answers the question. It has no dashes.
	choices  []string
}

// Question returns the option that an error asks for, such as "dates", and the columns among which it
// chooses. The key is empty for any other error.
func Question(err error) (key string, choices []string) {
	q, _ := errors.AsType[question](err)
	return q.key, q.choices
}

func (q question) Unwrap() error { return q.error }

// withHints tells how to answer an error's question, both in a Feed and with a flag. Both hints end in more.
func withHints(err *workload.Error, inFeed, flag, more string) question {
	key, _, _ := strings.Cut(strings.TrimPrefix(flag, "--"), " ")
	return question{error: err.Hint("%s (sluice feed check: %s)%s", inFeed, flag, more), flagHint: "give " + flag + more, key: key}
}

// withChoiceHint suggests a value for a key of the source, or for the flag of the same name.
func withChoiceHint(err *workload.Error, key, value, more string) question {
	return withHints(err, fmt.Sprintf("write %s: %s in the source", key, value), "--"+key+" "+ShellQuote(value), more)
}

// withEitherHint adds a hint that offers two values for a setting, as a key of the Feed or as a flag.
// afterFirst explains the first value.
func withEitherHint(err *workload.Error, key, first, afterFirst, second string) error {
	hinted := withChoiceHint(err, key, first, fmt.Sprintf("%s, or %s: %s", afterFirst, key, second))
	hinted.flagHint = fmt.Sprintf("give --%[1]s %[2]s%[3]s, or --%[1]s %[4]s", key, first, afterFirst, second)
	return hinted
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
