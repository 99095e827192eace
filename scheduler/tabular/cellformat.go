package tabular

import (
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload/pattern"
)

// format says what a number in a cell of a workbook stands for: workbooks keep days,
// times and money as plain numbers.
type format struct {
	day, clock bool
	money      string // the sign that is shown beside the number
}

var (
	// quotedPart is what a format shows as it is.
	quotedPart = pattern.New(`"[^"]*"|\\.|_.|\*.`)
	// moneyPart is a currency in a format: [$€-407].
	moneyPart = pattern.New(`\[\$([^\]-]+)[^\]]*\]`)
	// bracketPart is a colour, a condition or a language.
	bracketPart = pattern.New(`\[[^\]hmsHMS][^\]]*\]`)
)

// formatOf reads a format by its number, which tells those that every program knows,
// or by its code.
func formatOf(id, code string) format {
	if code == "" {
		switch n, _ := strconv.Atoi(id); {
		case n == 22:
			return format{day: true, clock: true}
		case n >= 14 && n <= 17, n >= 27 && n <= 31, n == 36, n >= 50 && n <= 58:
			return format{day: true}
		case n >= 18 && n <= 21, n >= 32 && n <= 35, n >= 45 && n <= 47:
			return format{clock: true}
		}
		return format{}
	}
	code, _, _ = strings.Cut(code, ";")
	var f format
	if m := moneyPart.FindStringSubmatch(code); m != nil {
		f.money = strings.TrimSpace(m[1])
	}
	plain := moneyPart.ReplaceAllString(code, "")
	if f.money == "" {
		for _, part := range append(quotedPart.FindAllString(plain, -1), quotedPart.ReplaceAllString(plain, "")) {
			if part = strings.Trim(part, `"\ `); part != "" && strings.ContainsAny(part, signs) || len(part) == 3 && strings.Contains(currencies, " "+strings.ToLower(part)+" ") {
				f.money = strings.Trim(part, "#0,.- ")
			}
		}
	}
	plain = strings.ToLower(bracketPart.ReplaceAllString(quotedPart.ReplaceAllString(plain, ""), ""))
	if plain == "general" || plain == "standard" {
		return f
	}
	f.day = strings.ContainsAny(plain, "yd") // also where the program speaks another language: TT.MM.JJJJ is stored as dd.mm.yyyy
	f.clock = strings.ContainsAny(plain, "hs")
	if f.day || f.clock {
		f.money = ""
	}
	return f
}

// yearsApart are the days between the two beginnings that workbooks count from.
const yearsApart = 1462

// text writes a number as a table has it: a day as 2026-07-15, money with its sign. A
// number is as exact as spreadsheets show it, to 15 digits.
func (f format) text(value string, later bool) string {
	v, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return value
	}
	secs := int64(v*86400 + 0.5)
	switch {
	case f.day && v >= 1 && v < 200_000 || f.clock && v > 1 && v < 200_000:
		if later {
			secs += yearsApart * 86400
		}
		at := time.Unix(secs-25569*86400, 0).UTC()
		if !f.clock && secs%86400 == 0 {
			return at.Format("2006-01-02")
		}
		return at.Format("2006-01-02 15:04:05")
	case f.clock && v >= 0 && v <= 1:
		return clockText(secs)
	}
	plain := strconv.FormatFloat(v, 'g', 15, 64)
	if short, err := strconv.ParseFloat(plain, 64); err == nil {
		plain = strconv.FormatFloat(short, 'f', -1, 64)
	}
	if f.money != "" {
		return plain + " " + f.money
	}
	return plain
}

// clockText writes a time of day; the end of the day is 24:00.
func clockText(secs int64) string {
	two := func(n int64) string { return strconv.FormatInt(100+n, 10)[1:] }
	return two(secs/3600) + ":" + two(secs/60%60) + ":" + two(secs%60)
}
