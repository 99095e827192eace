package tabular

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// needsOptionError is an error about an ambiguous file, which the user can resolve by setting an option. The wrapped
// error's hint names the option as a key of a Feed, and flagHint names it as a flag.
type needsOptionError struct {
	error
	flagHint string // This is the hint for a command that reads a file without a Feed.
	key      string // This is the name of the flag to set, without its dashes.
	choices  []string
}

// Question returns the option that would resolve an error, such as "dates". If that option selects a column,
// choices are the candidates. The key is empty if the error asks for no option.
func Question(err error) (key string, choices []string) {
	q, _ := errors.AsType[needsOptionError](err)
	return q.key, q.choices
}

func (q needsOptionError) Unwrap() error { return q.error }

// withOptionHints returns err with hints that say which option resolves it, both in a Feed document and as a flag. suffix
// is appended to both hints.
func withOptionHints(err *workload.Error, feedHint, flag, suffix string) needsOptionError {
	key, _, _ := strings.Cut(strings.TrimPrefix(flag, "--"), " ")
	return needsOptionError{error: err.Hint("%s (sluice feed check: %s)%s", feedHint, flag, suffix), flagHint: "give " + flag + suffix, key: key}
}

// withValueHint returns err with a hint to set key to value, in the Feed's source or with the flag of that name.
func withValueHint(err *workload.Error, key, value, suffix string) needsOptionError {
	return withOptionHints(err, fmt.Sprintf("write %s: %s in the source", key, value), "--"+key+" "+ShellQuote(value), suffix)
}

// withTwoValueHint adds a hint that offers two values for a setting, as a key of the Feed or as a flag.
// firstNote explains the first value.
func withTwoValueHint(err *workload.Error, key, first, firstNote, second string) error {
	hinted := withValueHint(err, key, first, fmt.Sprintf("%s, or %s: %s", firstNote, key, second))
	hinted.flagHint = fmt.Sprintf("give --%[1]s %[2]s%[3]s, or --%[1]s %[4]s", key, first, firstNote, second)
	return hinted
}

// WithFlagHint replaces a hint about a Feed's keys with one that names only flags. Commands that read a file
// without a Feed use it.
func WithFlagHint(err error) error {
	if q, ok := errors.AsType[needsOptionError](err); ok {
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
