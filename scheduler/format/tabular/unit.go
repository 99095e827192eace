package tabular

import (
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Unit is the unit of a price: money for an amount of energy, or money for a hashrate over time.
type Unit struct {
	currency string   // This is the currency's code.
	quantity string   // It is "energy", "hashes", or empty if the text does not say.
	Size     *big.Rat // A price in this unit times Size is the price of 1 Wh, or of 1 H/s for an hour.
	name     string   // This is the unit as a Feed writes it, never in cents.
	// assumedSign is a sign such as $ that was read as the most usual of its currencies.
	assumedSign string
}

// Currency returns the code of the unit's currency, or "".
func (u Unit) Currency() string { return u.currency }

// currencyWord lists the currencies that a symbol or a name can denote. A subunit, such as cents, has decimals above 0.
type currencyWord struct {
	codes      []string // If there are several, the Feed's currency selects one.
	decimals   int
	hasDefault bool // The first code applies unless the Feed names another.
}

// commonCurrencies lists the currency codes that are recognised anywhere in a column's name. Other words of three
// letters are not, as they may be max or avg.
const commonCurrencies = " aud bgn brl btc cad chf cny czk dkk eur gbp huf inr jpy krw kzt mxn nok nzd pln ron rub sek sgd try uah usd "

// otherCurrencies are recognised only before a unit of energy, as in THB/MWh.
const otherCurrencies = " aed afn all amd ang aoa ars awg azn bam bbd bdt bhd bif bmd bnd bob bsd btn bwp byn bzd cdf clp cop crc cup cve djf dop dzd egp ern etb fjd fkp gel ghs gip gmd gnf gtq gyd hkd hnl htg idr ils iqd irr isk jmd jod kes kgs khr kmf kpw kwd kyd lak lbp lkr lrd lsl lyd mad mdl mga mkd mmk mnt mop mru mur mvr mwk myr mzn nad ngn nio npr omr pab pen pgk php pkr pyg qar rsd rwf sar sbd scr sdg shp sle sos srd ssp stn svc syp szl thb tjs tmt tnd top ttd twd tzs ugx uyu uzs ves vnd vuv wst xaf xcd xof xpf yer zar zmw zwg usdt usdc eth "

// currencyWords maps signs and names to currencies and to their subunits.
var currencyWords = func() map[string]currencyWord {
	all := map[string]currencyWord{}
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
			all[w] = currencyWord{codes: strings.Fields(m.codes), decimals: m.decimals}
		}
	}
	all["$"] = currencyWord{codes: strings.Fields("USD AUD CAD NZD SGD HKD MXN"), hasDefault: true}
	return all
}()

func lookupCurrency(word string) (m currencyWord, known bool) {
	m, known = currencyWords[word]
	if known {
		return m, true
	}
	return currencyWord{codes: []string{strings.ToUpper(word)}}, strings.Contains(commonCurrencies, " "+word+" ")
}

// powersOfTen maps each unit of energy or hashrate to its exponent.
var powersOfTen = map[string]int{"wh": 0, "kwh": 3, "mwh": 6, "gwh": 9, "h": 0, "kh": 3, "mh": 6, "gh": 9, "th": 12, "ph": 15, "eh": 18}

var hoursPerPeriod = map[string]int64{"day": 24, "d": 24, "24h": 24, "hour": 1, "h": 1}

// currencySigns are the symbols of currencies that are not letters.
const currencySigns = "$€£¢¥₽₺₹₴₸₩₪฿₱"

var (
	unitWords = pattern.New(`24h|[\p{L}]+|[` + currencySigns + `]`)
	// camelCase finds the word breaks in eurPerMwh, and none in kWh.
	camelCase     = pattern.New(`([a-z]{2})([A-Z])`)
	unitSpellings = strings.NewReplacer("us$", "usd ", "a$", "aud ", "c$", "cad ", "s$", "sgd ", "nz$", "nzd ", "r$", "brl ", "hk$", "hkd ", "nt$", "twd ", "mx$", "mxn ",
		"k wh", "kwh", "m wh", "mwh", "mwhr", "mwh", "kwhr", "kwh")
	// russianWattHours matches the many Russian spellings of kWh and MWh.
	russianWattHours = pattern.New(`(к|м)вт ?[^\p{L}]? ?ч`)
	// pricePerEnergy matches a word before "per MWh" and the like, which can only be a currency.
	pricePerEnergy = pattern.New(`([\p{L}` + currencySigns + `]+)\.? ?(?:/|_?\bper\b_?| je | pro ) ?(?:1 ?)?([kmg]wh|gj|mmbtu|therm|toe)\b`)
)

func normalizeUnit(text string) string {
	text = unitSpellings.Replace(strings.ToLower(camelCase.ReplaceAllString(text, "$1 $2")))
	return russianWattHours.Get().ReplaceAllStringFunc(text, func(s string) string {
		if strings.HasPrefix(s, "к") {
			return "kwh"
		}
		return "mwh"
	})
}

// ParseUnit finds the unit of a price in a text such as "Day-ahead Price [EUR/MWh]", usd_per_ph_day or
// "$/TH/s/Day". preferredCurrency is chosen if a sign such as $ can mean several currencies. A text without a unit
// gives the zero Unit, and an unknown currency gives an error.
func ParseUnit(text, preferredCurrency string) (Unit, error) {
	text = normalizeUnit(text)
	var words []string
	for _, x := range unitWords.FindAllString(text, -1) {
		if x != "per" && x != "s" && x != "je" && x != "pro" {
			words = append(words, x)
		}
	}
	for i, x := range words[:max(len(words)-1, 0)] {
		m, known := lookupCurrency(x)
		exponent, hasQuantity := powersOfTen[words[i+1]]
		energy := strings.HasSuffix(words[i+1], "wh")
		if !known && energy && strings.Contains(otherCurrencies, " "+x+" ") {
			known = true // lookupCurrency has already put the word into m.codes.
		}
		if !known || !hasQuantity {
			continue
		}
		if i > 0 && m.decimals == 2 && strings.Contains(commonCurrencies, " "+words[i-1]+" ") {
			m.codes = []string{strings.ToUpper(words[i-1])} // A currency precedes the subunit, as in "EUR cent".
		}
		code, err := m.resolveCode(x, preferredCurrency, energyNames[words[i+1]])
		if err != nil {
			return Unit{}, err
		}
		u := Unit{currency: code, Size: new(big.Rat).SetFrac(big.NewInt(1), pow10(exponent+m.decimals))}
		if m.hasDefault && preferredCurrency == "" {
			u.assumedSign = x
		}
		if energy {
			u.quantity, u.name = "energy", code+"/"+energyNames[words[i+1]]
			return u, nil
		}
		if i+2 < len(words) && hoursPerPeriod[words[i+2]] > 0 {
			u.quantity, u.name = "hashes", code+"/"+hashNames[words[i+1]]+"/day"
			u.Size.Quo(u.Size, big.NewRat(hoursPerPeriod[words[i+2]], 1))
			return u, nil
		}
	}
	if m := pricePerEnergy.FindString(text); m != "" {
		return Unit{}, workload.Errorf(workload.Invalid, "%q is not a known price unit", m).Hint("correct it to a unit such as EUR/MWh")
	}
	for _, x := range words {
		if m, known := lookupCurrency(x); known && m.decimals == 0 && isBareCurrency(text, x) {
			code, err := m.resolveCode(x, preferredCurrency, "")
			return Unit{currency: code, name: code}, err
		}
	}
	return Unit{}, nil
}

// isBareCurrency reports whether a word names a currency without a unit such as /MWh, as in SpotPriceEUR or
// "price (zł)". The word btc alone names the coin that is priced.
func isBareCurrency(text, word string) bool {
	if strings.Contains(commonCurrencies, " "+word+" ") {
		return word != "try" && word != "btc"
	}
	return strings.Contains(currencySigns, word) || strings.Contains(text, "("+word+")") || strings.Contains(text, "["+word+"]")
}

var (
	energyNames = map[string]string{"wh": "kWh", "kwh": "kWh", "mwh": "MWh", "gwh": "MWh"}
	hashNames   = map[string]string{"h": "H", "kh": "kH", "mh": "MH", "gh": "GH", "th": "TH", "ph": "PH", "eh": "EH"}
)

// resolveCode returns the code of the currency that word stands for. If there are several, it chooses preferred or the
// default, or else fails. energyUnit only completes the error's hint.
func (m currencyWord) resolveCode(word, preferred, energyUnit string) (string, error) {
	switch {
	case slices.Contains(m.codes, preferred):
		return preferred, nil
	case len(m.codes) == 1 || m.hasDefault:
		return m.codes[0], nil
	}
	name := m.codes[0]
	if energyUnit != "" {
		name += "/" + energyUnit
	}
	return "", askUnit(workload.Errorf(workload.Invalid, "currency %q is ambiguous: it may be %s", word, strings.Join(m.codes, ", ")), name)
}

func pow10(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }

// converterTo returns a function that converts numbers from u to another unit of the same quantity.
func (u Unit) converterTo(to Unit) func(string) string {
	if u.quantity == "" || to.quantity == "" || u.Size.Cmp(to.Size) == 0 {
		return func(number string) string { return number }
	}
	factor := new(big.Rat).Quo(u.Size, to.Size)
	if n, power := exactLog10(factor); power {
		return func(number string) string { return shiftDecimal(number, n) }
	}
	return func(number string) string {
		r, ok := new(big.Rat).SetString(number)
		if !ok {
			return number
		}
		return workload.Digits(r.Mul(r, factor), 18)
	}
}

// exactLog10 returns n if r is exactly 10^n.
func exactLog10(r *big.Rat) (n int, exact bool) {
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

// shiftDecimal moves the decimal point n places to the right.
func shiftDecimal(number string, n int) string {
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
	return sign + trimZeros(whole+"."+part)
}

func trimZeros(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimRight(strings.TrimRight(number, "0"), ".")
}
