package tabular

import (
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// unit is what a price counts: money for energy, or for hashes and hours.
type Unit struct {
	money string // code of the currency
	of    string // energy or hashes; empty: what it is for is not said
	Size  *big.Rat
	name  string // as a Feed's unit is written, in whole money
	// assumed is a sign that is read as the most usual of several currencies.
	assumed string
}

type money struct {
	codes    []string // several: only a Feed can tell which
	decimals int
	usual    bool // the first is meant where no Feed says otherwise
}

// currencies may stand alone in a name; another word of three letters may be max
// or avg.
const currencies = " aud bgn brl btc cad chf cny czk dkk eur gbp huf inr jpy krw kzt mxn nok nzd pln ron rub sek sgd try uah usd "

// codes are the other currencies in use. They count where energy follows, as in
// THB/MWh.
const codes = " aed afn all amd ang aoa ars awg azn bam bbd bdt bhd bif bmd bnd bob bsd btn bwp byn bzd cdf clp cop crc cup cve djf dop dzd egp ern etb fjd fkp gel ghs gip gmd gnf gtq gyd hkd hnl htg idr ils iqd irr isk jmd jod kes kgs khr kmf kpw kwd kyd lak lbp lkr lrd lsl lyd mad mdl mga mkd mmk mnt mop mru mur mvr mwk myr mzn nad ngn nio npr omr pab pen pgk php pkr pyg qar rsd rwf sar sbd scr sdg shp sle sos srd ssp stn svc syp szl thb tjs tmt tnd top ttd twd tzs ugx uyu uzs ves vnd vuv wst xaf xcd xof xpf yer zar zmw zwg usdt usdc eth "

// moneys are other words for currencies, and for their parts.
var moneys = func() map[string]money {
	all := map[string]money{}
	for _, m := range []struct {
		words, codes string
		decimals     int
	}{
		{"€ euro euros", "EUR", 0}, {"£", "GBP", 0}, {"₽ руб рублей р", "RUB", 0}, {"₺ tl", "TRY", 0}, {"kč kc", "CZK", 0}, {"zł zl", "PLN", 0},
		{"ft", "HUF", 0}, {"lei leu", "RON MDL", 0}, {"лв", "BGN", 0}, {"₴ грн", "UAH", 0}, {"₸ тг тенге", "KZT", 0}, {"₹", "INR", 0}, {"₩", "KRW", 0},
		{"₪", "ILS", 0}, {"฿", "THB", 0}, {"₱", "PHP", 0}, {"kr", "SEK NOK DKK ISK", 0}, {"¥", "JPY CNY", 0}, {"rs", "INR PKR LKR", 0},
		{"ct cts eurocent snt", "EUR", 2}, {"cent cents c", "EUR USD AUD CAD", 2}, {"¢", "USD", 2}, {"p pence", "GBP", 2}, {"коп", "RUB", 2}, {"gr", "PLN", 2},
		{"öre", "SEK", 2}, {"øre", "NOK DKK", 2}, {"ore", "SEK NOK DKK", 2},
		{"mbtc", "BTC", 3}, {"microbtc", "BTC", 6}, {"sat sats satoshi", "BTC", 8},
	} {
		for _, w := range strings.Fields(m.words) {
			all[w] = money{codes: strings.Fields(m.codes), decimals: m.decimals}
		}
	}
	all["$"] = money{codes: strings.Fields("USD AUD CAD NZD SGD HKD MXN"), usual: true}
	return all
}()

func moneyOf(word string) (m money, known bool) {
	if m, known = moneys[word]; known {
		return m, true
	}
	return money{codes: []string{strings.ToUpper(word)}}, strings.Contains(currencies, " "+word+" ")
}

// powers are the zeros of what a price is for.
var powers = map[string]int{"wh": 0, "kwh": 3, "mwh": 6, "gwh": 9, "h": 0, "kh": 3, "mh": 6, "gh": 9, "th": 12, "ph": 15, "eh": 18}

var hours = map[string]int64{"day": 24, "d": 24, "24h": 24, "hour": 1, "h": 1}

// signs are those of moneys that are no letters.
const signs = "$€£¢¥₽₺₹₴₸₩₪฿₱"

var (
	words = pattern.New(`24h|[\p{L}]+|[` + signs + `]`)
	// camel parts eurPerMwh, and leaves kWh alone.
	camel   = pattern.New(`([a-z]{2})([A-Z])`)
	dollars = strings.NewReplacer("us$", "usd ", "a$", "aud ", "c$", "cad ", "s$", "sgd ", "nz$", "nzd ", "r$", "brl ", "hk$", "hkd ", "nt$", "twd ", "mx$", "mxn ",
		"k wh", "kwh", "m wh", "mwh", "mwhr", "mwh", "kwhr", "kwh")
	// russian writes megawatt-hours in many ways.
	russian = pattern.New(`(к|м)вт ?[^\p{L}]? ?ч`)
	// priced is a word before energy that can only be money.
	priced = pattern.New(`([\p{L}` + signs + `]+)\.? ?(?:/|_?\bper\b_?| je | pro ) ?(?:1 ?)?([kmg]wh|gj|mmbtu|therm|toe)\b`)
)

func lower(text string) string {
	text = dollars.Replace(strings.ToLower(camel.ReplaceAllString(text, "$1 $2")))
	return russian.Get().ReplaceAllStringFunc(text, func(s string) string {
		if strings.HasPrefix(s, "к") {
			return "kwh"
		}
		return "mwh"
	})
}

// unitOf finds the unit of a price in what a column, a document or a policy says
// of it: "Day-ahead Price [EUR/MWh]", usd_per_ph_day, "$/TH/s/Day". money decides
// between currencies with one sign; an error names what is not known.
func ParseUnit(text, money string) (Unit, error) {
	text = lower(text)
	var w []string
	for _, x := range words.FindAllString(text, -1) {
		if x != "per" && x != "s" && x != "je" && x != "pro" {
			w = append(w, x)
		}
	}
	for i, x := range w[:max(len(w)-1, 0)] {
		m, known := moneyOf(x)
		zeros, per := powers[w[i+1]]
		energy := strings.HasSuffix(w[i+1], "wh")
		if !known && energy && strings.Contains(codes, " "+x+" ") {
			known = true // m has the word as its code
		}
		if !known || !per {
			continue
		}
		if i > 0 && m.decimals == 2 && strings.Contains(currencies, " "+w[i-1]+" ") {
			m.codes = []string{strings.ToUpper(w[i-1])} // EUR cent
		}
		code, err := m.code(x, money, energyNames[w[i+1]])
		if err != nil {
			return Unit{}, err
		}
		u := Unit{money: code, Size: new(big.Rat).SetFrac(big.NewInt(1), tenTo(zeros+m.decimals))}
		if m.usual && money == "" {
			u.assumed = x
		}
		if energy {
			u.of, u.name = "energy", code+"/"+energyNames[w[i+1]]
			return u, nil
		}
		if i+2 < len(w) && hours[w[i+2]] > 0 {
			u.of, u.name = "hashes", code+"/"+hashNames[w[i+1]]+"/day"
			u.Size.Quo(u.Size, big.NewRat(hours[w[i+2]], 1))
			return u, nil
		}
	}
	if m := priced.FindString(text); m != "" {
		return Unit{}, workload.Errorf(workload.Invalid, "%q is no price that is known", m).
			Hint("write the unit in the Feed, such as unit: EUR/MWh (sluice feed check: --unit EUR/MWh), and name the column")
	}
	for _, x := range w {
		if m, known := moneyOf(x); known && m.decimals == 0 && standsAlone(text, x) {
			code, err := m.code(x, money, "")
			return Unit{money: code, name: code}, err
		}
	}
	return Unit{}, nil
}

// standsAlone reports whether a word is a currency without anything behind it, as
// in SpotPriceEUR or "price (zł)". btc alone is the coin that a price is for.
func standsAlone(text, word string) bool {
	if strings.Contains(currencies, " "+word+" ") {
		return word != "try" && word != "btc"
	}
	return strings.Contains(signs, word) || strings.Contains(text, "("+word+")") || strings.Contains(text, "["+word+"]")
}

var (
	energyNames = map[string]string{"wh": "kWh", "kwh": "kWh", "mwh": "MWh", "gwh": "MWh"}
	hashNames   = map[string]string{"h": "H", "kh": "kH", "mh": "MH", "gh": "GH", "th": "TH", "ph": "PH", "eh": "EH"}
)

// code is the currency that a word stands for here, where a feed is in want.
func (m money) code(word, want, per string) (string, error) {
	switch {
	case slices.Contains(m.codes, want):
		return want, nil
	case len(m.codes) == 1 || m.usual:
		return m.codes[0], nil
	}
	name := m.codes[0]
	if per != "" {
		name += "/" + per
	}
	return "", workload.Errorf(workload.Invalid, "%q may be %s", word, strings.Join(m.codes, ", ")).
		Hint("write unit: %s, or which it is, in the Feed (sluice feed check: --unit %s)", name, name)
}

func tenTo(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }

// into returns what writes numbers of this unit as those of another, which
// measures the same.
func (u Unit) into(to Unit) func(string) string {
	if u.of == "" || to.of == "" || u.Size.Cmp(to.Size) == 0 {
		return func(number string) string { return number }
	}
	factor := new(big.Rat).Quo(u.Size, to.Size)
	if n, power := zerosOf(factor); power {
		return func(number string) string { return shift(number, n) }
	}
	return func(number string) string {
		r, ok := new(big.Rat).SetString(number)
		if !ok {
			return number
		}
		return workload.Digits(r.Mul(r, factor), 18)
	}
}

// zerosOf is n where r is 10^n.
func zerosOf(r *big.Rat) (n int, power bool) {
	text := r.Num().String()
	if r.Num().Cmp(big.NewInt(1)) == 0 {
		text = r.Denom().String()
	} else if !r.IsInt() {
		return 0, false
	}
	n = len(text) - 1
	if text != "1"+strings.Repeat("0", n) {
		return 0, false
	}
	if !r.IsInt() {
		n = -n
	}
	return n, true
}

// shift moves the decimal point by n places to the right.
func shift(number string, n int) string {
	if strings.ContainsAny(number, "eE") {
		r, ok := new(big.Rat).SetString(number)
		if !ok {
			return number
		}
		number = workload.Digits(r, 24)
	}
	sign := ""
	if number != "" && (number[0] == '-' || number[0] == '+') {
		sign, number = strings.TrimPrefix(number[:1], "+"), number[1:]
	}
	whole, part, _ := strings.Cut(number, ".")
	if n < 0 {
		whole = strings.Repeat("0", -n) + whole
		whole, part = whole[:len(whole)+n], whole[len(whole)+n:]+part
	} else {
		part += strings.Repeat("0", n)
		whole, part = whole+part[:n], part[n:]
	}
	whole = strings.TrimLeft(whole, "0")
	if whole == "" {
		whole = "0"
	}
	return sign + trimmed(whole+"."+part)
}

func trimmed(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimRight(strings.TrimRight(number, "0"), ".")
}
