package tabular

import (
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

var inBrackets = pattern.New(`[(\[]\s*([A-Z][A-Z0-9]{1,9})\s*[)\]]`)

// CodeInBrackets returns the code of a coin or currency that stands in brackets, or "".
func CodeInBrackets(text string) string {
	if m := inBrackets.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// SplitWords puts blanks between the words of a name in camel case or snake case.
func SplitWords(name string) string {
	return strings.ReplaceAll(camelCase.ReplaceAllString(name, "$1 $2"), "_", " ")
}

// NormalizeWords returns a name as lower-case words, without a code in brackets. Both transaction_id and
// TransactionID become "transaction id".
func NormalizeWords(name string) string {
	name = SplitWords(inBrackets.ReplaceAllString(name, " "))
	return strings.ToLower(strings.Join(strings.Fields(strings.Trim(name, " :*#-")), " "))
}
