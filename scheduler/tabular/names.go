package tabular

import (
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

var inBrackets = pattern.New(`[(\[]\s*([A-Z][A-Z0-9]{1,9})\s*[)\]]`)

// codeInBrackets returns the code of a coin or currency that stands in brackets, or "".
func CodeInBrackets(text string) string {
	if m := inBrackets.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// splitWords puts blanks between the words of a name in camel case or snake case.
func SplitWords(name string) string {
	return strings.ReplaceAll(camel.ReplaceAllString(name, "$1 $2"), "_", " ")
}

// spoken writes a column's name as people say it: transaction_id, TransactionID.
func NormalizeWords(name string) string {
	name = SplitWords(inBrackets.ReplaceAllString(name, " "))
	return strings.ToLower(strings.Join(strings.Fields(strings.Trim(name, " :*#-")), " "))
}
