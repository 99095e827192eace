package tabular

import (
	"fmt"
	"iter"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/workload/pattern"
)

// missing reports what publishers write where they have no value.
func IsMissing(v string) bool {
	if len(v) > 8 {
		return false
	}
	switch strings.ToLower(strings.TrimSpace(v)) {
	case "", "-", "--", "\u2013", "\u2014", "n/a", "#n/a", "na", "nan", "n/e", "n.a.", "n.v.", "k.a.", "nd", "null", "none", "x":
		return true
	}
	return false
}

// number reports a plain decimal: 12.5, -1e-3.
func IsDecimal(s string) bool {
	if len(s) == 0 || len(s) > 40 {
		return false
	}
	digits, i := 0, 0
	if s[0] == '-' || s[0] == '+' {
		i++
	}
	point := false
	for ; i < len(s); i++ {
		switch c := s[i]; {
		case c >= '0' && c <= '9':
			digits++
		case c == '.' && !point:
			point = true
		case (c == 'e' || c == 'E') && digits > 0:
			exp := strings.TrimLeft(s[i+1:], "+-")
			return len(exp) > 0 && len(exp) <= 2 && len(s)-i-1-len(exp) <= 1 && strings.Trim(exp, "0123456789") == ""
		default:
			return false
		}
	}
	return digits > 0
}

// spaces part groups of digits; a minus may be a typographer's.
var spaces = strings.NewReplacer(" ", "", "\u00a0", "", "\u202f", "", "'", "", "\u2019", "", "\u2212", "-")

// amount parts a cell into its number and what stands around it, such as the sign
// of a currency. Accountants write (12.50) for -12.50, and some programs 12.50-.
func SplitAmount(cell string) (digits, sign string) {
	if IsDecimal(cell) {
		return cell, ""
	}
	s := spaces.Replace(strings.TrimSpace(cell))
	first := strings.IndexAny(s, "0123456789")
	if first < 0 {
		return s, ""
	}
	last := strings.LastIndexAny(s, "0123456789")
	before, after := s[:first], s[last+1:]
	digits = s[first : last+1]
	if strings.HasSuffix(before, ".") || strings.HasSuffix(before, ",") { // .5
		before, digits = before[:len(before)-1], "0"+before[len(before)-1:]+digits
	}
	negative := strings.HasPrefix(before, "(") && strings.HasSuffix(after, ")") || after == "-"
	if negative {
		before, after = strings.TrimPrefix(before, "("), strings.TrimRight(after, ")-")
	}
	if strings.Contains(before, "-") {
		before, negative = strings.Replace(before, "-", "", 1), true
	}
	if negative {
		digits = "-" + digits
	}
	return digits, strings.TrimPrefix(before, "+") + after
}

// isAmount reports a number, with the sign of a currency or without.
func isAmount(cell string) bool {
	digits, sign := SplitAmount(cell)
	if !IsDecimal(StripSeparators(digits)) || strings.HasPrefix(sign, "#") { // #DIV/0!
		return false
	}
	word := strings.ToLower(strings.Trim(sign, ". "))
	_, known := moneyOf(word)
	return strings.IndexFunc(word, unicode.IsLetter) < 0 || known && len(word) > 1 || strings.Contains(word, "/")
}

var noMarks = strings.NewReplacer(",", "", ".", "")

// marks are how the numbers of a column are written.
type NumberFormat struct{ decimal, group byte }

var (
	english = NumberFormat{'.', ','}
	german  = NumberFormat{',', '.'}
	grouped = pattern.New(`^-?[0-9]{1,3}([.,][0-9]{3})+([.,][0-9]*)?$`)
)

// marksOf finds the marks of a column, which one cell may not tell: 1.234 is more
// than a thousand where another says 47,50. open is a cell that can be read both
// ways, where none tells.
func DetectNumberFormat(cells iter.Seq[string]) (m NumberFormat, open string) {
	for cell := range cells {
		if !strings.ContainsAny(cell, ".,") {
			continue
		}
		v, _ := SplitAmount(cell)
		v = strings.TrimPrefix(v, "-")
		points, commas := strings.Count(v, "."), strings.Count(v, ",")
		switch {
		case points+commas == 0:
		case points > 0 && commas > 0:
			if strings.LastIndexByte(v, ',') > strings.LastIndexByte(v, '.') {
				return german, ""
			}
			return english, ""
		case points+commas == 1 && HasDigitGroups(v) && v[0] != '0':
			open = cell
		case commas == 1, points > 1:
			return german, ""
		default:
			return english, ""
		}
	}
	return english, open
}

// plain writes a number with a point and without groups.
func (m NumberFormat) Normalize(digits string) (string, error) {
	n := digits
	if strings.IndexByte(n, m.group) >= 0 && HasDigitGroups(n) { // else 12.5 among numbers such as 47,50 would be 125
		n = strings.ReplaceAll(n, string(m.group), "")
	}
	if m.decimal != '.' && !strings.Contains(n, ".") {
		n = strings.Replace(n, ",", ".", 1)
	}
	if !IsDecimal(n) || m.decimal != '.' && strings.Contains(digits, ".") && n == digits {
		return "", fmt.Errorf("%q is not a number: leave the field empty where there is none", digits)
	}
	return n, nil
}

// stripSeparators removes all points and commas from a number.
func StripSeparators(digits string) string { return noMarks.Replace(digits) }

// hasDigitGroups reports whether a number may be written in groups of three digits, as 1,234 is.
func HasDigitGroups(digits string) bool { return grouped.MatchString(digits) }
