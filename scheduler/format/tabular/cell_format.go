package tabular

import (
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload/pattern"
)

// cellFormat says whether the number in a workbook's cell is a date, a time or money. Workbooks store all three as
// plain numbers.
type cellFormat struct {
	isDate, isTime bool
	currency       string // This is the currency sign that the cell shows beside its number, or "".
}

var (
	// quotedPart matches literal text in a format code.
	quotedPart = pattern.New(`"[^"]*"|\\.|_.|\*.`)
	// moneyPart matches a currency in a format code, such as [$€-407].
	moneyPart = pattern.New(`\[\$([^\]-]+)[^\]]*\]`)
	// bracketPart matches a colour, a condition or a language in a format code.
	bracketPart = pattern.New(`\[[^\]hmsHMS][^\]]*\]`)
)

// parseCellFormat reads a format from its code. Built-in formats have no code, and are known by their id.
func parseCellFormat(id, code string) cellFormat {
	if code == "" {
		switch n, _ := strconv.Atoi(id); {
		case n == 22:
			return cellFormat{isDate: true, isTime: true}
		case n >= 14 && n <= 17, n >= 27 && n <= 31, n == 36, n >= 50 && n <= 58:
			return cellFormat{isDate: true}
		case n >= 18 && n <= 21, n >= 32 && n <= 35, n >= 45 && n <= 47:
			return cellFormat{isTime: true}
		}
		return cellFormat{}
	}
	code, _, _ = strings.Cut(code, ";")
	var f cellFormat
	if m := moneyPart.FindStringSubmatch(code); m != nil {
		f.currency = strings.TrimSpace(m[1])
	}
	plain := moneyPart.ReplaceAllString(code, "")
	if f.currency == "" {
		for _, part := range append(quotedPart.FindAllString(plain, -1), quotedPart.ReplaceAllString(plain, "")) {
			part = strings.Trim(part, `"\ `)
			if (part != "" && strings.ContainsAny(part, currencySigns)) || (len(part) == 3 && strings.Contains(commonCurrencies, " "+strings.ToLower(part)+" ")) {
				f.currency = strings.Trim(part, "#0,.- ")
			}
		}
	}
	plain = strings.ToLower(bracketPart.ReplaceAllString(quotedPart.ReplaceAllString(plain, ""), ""))
	if plain == "general" || plain == "standard" {
		return f
	}
	f.isDate = strings.ContainsAny(plain, "yd") // Codes are stored in English: TT.MM.JJJJ is dd.mm.yyyy.
	f.isTime = strings.ContainsAny(plain, "hs")
	if f.isDate || f.isTime {
		f.currency = ""
	}
	return f
}

// epoch1904Days is the number of days between the two epochs of workbooks, 1900 and 1904.
const epoch1904Days = 1462

// render returns a cell's number as text: a date as 2026-07-15, and money with its sign. It keeps 15 digits,
// as spreadsheets do.
func (f cellFormat) render(value string, epoch1904 bool) string {
	v, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return value
	}
	secs := int64(v*86400 + 0.5)
	switch {
	case (f.isDate && v >= 1 && v < 200_000) || (f.isTime && v > 1 && v < 200_000):
		if epoch1904 {
			secs += epoch1904Days * 86400
		}
		at := time.Unix(secs-25569*86400, 0).UTC()
		if !f.isTime && secs%86400 == 0 {
			return at.Format("2006-01-02")
		}
		return at.Format("2006-01-02 15:04:05")
	case f.isTime && v >= 0 && v <= 1:
		return formatTimeOfDay(secs)
	}
	plain := strconv.FormatFloat(v, 'g', 15, 64)
	if short, err := strconv.ParseFloat(plain, 64); err == nil {
		plain = strconv.FormatFloat(short, 'f', -1, 64)
	}
	if f.currency != "" {
		return plain + " " + f.currency
	}
	return plain
}

// formatTimeOfDay formats the seconds since midnight. The end of the day is 24:00:00.
func formatTimeOfDay(secs int64) string {
	two := func(n int64) string { return strconv.FormatInt(100+n, 10)[1:] }
	return two(secs/3600) + ":" + two(secs/60%60) + ":" + two(secs%60)
}
