package tabular

import (
	"fmt"
	"iter"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/workload/pattern"
)

// IsMissing reports whether a cell is empty or has a placeholder such as "n/a".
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

// IsDecimal reports whether s is a plain decimal number, such as 12.5 or -1e-3.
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

// digitCleaner removes the blanks and apostrophes between groups of digits, and replaces a typographic minus.
var digitCleaner = strings.NewReplacer(" ", "", "\u00a0", "", "\u202f", "", "'", "", "\u2019", "", "\u2212", "-")

// SplitAmount splits a cell into its number and the text around it, such as a currency sign. It reads both
// (12.50) and 12.50- as -12.50.
func SplitAmount(cell string) (digits, symbol string) {
	if IsDecimal(cell) {
		return cell, ""
	}
	s := digitCleaner.Replace(strings.TrimSpace(cell))
	first := strings.IndexAny(s, "0123456789")
	if first < 0 {
		return s, ""
	}
	last := strings.LastIndexAny(s, "0123456789")
	before, after := s[:first], s[last+1:]
	digits = s[first : last+1]
	if strings.HasSuffix(before, ".") || strings.HasSuffix(before, ",") { // The number lacks its leading zero, as in .5.
		before, digits = before[:len(before)-1], "0"+before[len(before)-1:]+digits
	}
	negative := (strings.HasPrefix(before, "(") && strings.HasSuffix(after, ")")) || after == "-"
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

// isAmount reports whether a cell is a number, with or without a currency sign.
func isAmount(cell string) bool {
	digits, sign := SplitAmount(cell)
	if !IsDecimal(StripSeparators(digits)) || strings.HasPrefix(sign, "#") { // Spreadsheets write errors such as #DIV/0!.
		return false
	}
	word := strings.ToLower(strings.Trim(sign, ". "))
	_, known := lookupCurrency(word)
	return strings.IndexFunc(word, unicode.IsLetter) < 0 || (known && len(word) > 1) || strings.Contains(word, "/")
}

var separatorRemover = strings.NewReplacer(",", "", ".", "")

// NumberFormat holds the decimal separator and the group separator of a column.
type NumberFormat struct{ decimal, group byte }

var (
	decimalPoint = NumberFormat{'.', ','}
	decimalComma = NumberFormat{',', '.'}
	digitGroups  = pattern.New(`^-?[0-9]{1,3}([.,][0-9]{3})+([.,][0-9]*)?$`)
)

// DetectNumberFormat finds the decimal and group separators of a column. One cell may not show them: 1.234 is above
// a thousand if another cell is 47,50. If no cell shows them, ambiguousCell is one that can be read both ways.
func DetectNumberFormat(cells iter.Seq[string]) (m NumberFormat, ambiguousCell string) {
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
				return decimalComma, ""
			}
			return decimalPoint, ""
		case points+commas == 1 && HasDigitGroups(v) && v[0] != '0':
			ambiguousCell = cell
		case commas == 1, points > 1:
			return decimalComma, ""
		default:
			return decimalPoint, ""
		}
	}
	return decimalPoint, ambiguousCell
}

// Normalize rewrites a number with a decimal point and without group separators.
func (m NumberFormat) Normalize(digits string) (string, error) {
	n := digits
	// Without this check, 12.5 among numbers such as 47,50 would become 125.
	if strings.IndexByte(n, m.group) >= 0 && HasDigitGroups(n) {
		n = strings.ReplaceAll(n, string(m.group), "")
	}
	if m.decimal != '.' && !strings.Contains(n, ".") {
		n = strings.Replace(n, ",", ".", 1)
	}
	if !IsDecimal(n) || (m.decimal != '.' && strings.Contains(digits, ".") && n == digits) {
		return "", fmt.Errorf("%q is not a number: leave the field empty where there is none", digits)
	}
	return n, nil
}

// StripSeparators removes all points and commas from a number.
func StripSeparators(digits string) string { return separatorRemover.Replace(digits) }

// HasDigitGroups reports whether a number may be written in groups of three digits, as 1,234 is.
func HasDigitGroups(digits string) bool { return digitGroups.MatchString(digits) }
