package workload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Sentence puts a reason into whole sentences, with its figures inside them. A figure that no
// sentence tells, such as one of a newer server, follows in brackets.
func (r Reason) Sentence(currency string) string {
	if r.Code == "" {
		return ""
	}
	all := parsedWords()
	own, known := all.byCode[r.Code]
	t := teller{currency: currency, untold: slices.DeleteFunc(slices.Clone(r.Figures), Figure.blank)}
	if !known {
		t.add("The reason is " + string(r.Code) + ".")
	}
	for _, p := range own.lead {
		if t.writePhrase(p) {
			break
		}
	}
	t.tellAll(own.more)
	t.tellAll(all.details)
	if len(t.untold) > 0 {
		rest := make([]string, len(t.untold))
		for i, f := range t.untold {
			rest[i] = f.Name + " " + f.inWords(currency)
		}
		t.add("(" + strings.Join(rest, ", ") + ")")
	}
	return strings.Join(t.sentences, " ")
}

// Verdict is the reason without its figures, as a clause for a table's cell.
func (r Reason) Verdict() string {
	text := strings.TrimSuffix(Why(r.Code).Sentence(""), ".")
	if text == "" || strings.HasPrefix(text, "Sluice") {
		return text
	}
	return strings.ToLower(text[:1]) + text[1:]
}

// AgainstUse names the use that a reason speaks against. It reports whether the reason's
// sentence tells what that use would gain.
func (r Reason) AgainstUse(use string) (named Reason, tellsGain bool) {
	has := func(key FigureKey) bool { return slices.ContainsFunc(r.Figures, key.Is) }
	if has(FigGain) && !has(FigJob) && !has(FigBetter) {
		r.Figures = append(slices.Clip(r.Figures), FigBetter.Of(use))
	}
	return r, has(FigGain)
}

// notTold is what the log holds where a node gave no cause.
const notTold = "not told"

func (f Figure) blank() bool { return f.Unit == UnitText && (f.Text == "" || f.Text == notTold) }

// phrase is a parsed sentence of a wording. Its texts stand before, between and after its slots.
type phrase struct {
	texts []string
	slots []slot
}

// slot is a figure's place in a phrase.
type slot struct {
	name  string
	style string
	want  string // If want is set, the slot prints nothing and asks for this value.
}

type phrases struct{ lead, more []phrase }

type phrasebook struct {
	byCode  map[Code]phrases
	details []phrase
}

// parsedWords parses the wordings when the first sentence is needed, as most commands need none.
var parsedWords = sync.OnceValue(func() phrasebook {
	all := phrasebook{byCode: map[Code]phrases{}, details: parsePhrases(details)}
	for code, w := range words {
		all.byCode[code] = phrases{parsePhrases(w.lead), parsePhrases(w.more)}
	}
	return all
})

func parsePhrases(list []string) []phrase {
	out := make([]phrase, len(list))
	for i, rest := range list {
		for {
			text, after, found := strings.Cut(rest, "{")
			out[i].texts = append(out[i].texts, text)
			if !found {
				break
			}
			var s slot
			s.name, rest, _ = strings.Cut(after, "}")
			s.name, s.style, _ = strings.Cut(s.name, "|")
			s.name, s.want, _ = strings.Cut(s.name, "=")
			out[i].slots = append(out[i].slots, s)
		}
	}
	return out
}

// match reports whether a figure's name fits the slot, and returns what the slot's star stands for.
func (s slot) match(name string) (star string, ok bool) {
	before, after, open := strings.Cut(s.name, "*")
	if !open {
		return "", name == s.name
	}
	star, begins := strings.CutPrefix(name, before)
	star, ends := strings.CutSuffix(star, after)
	return star, begins && ends
}

func (s slot) fits(f Figure) bool {
	if _, ok := s.match(f.Name); !ok {
		return false
	}
	return s.want == "" || s.want == "*" || s.want == f.inWords("")
}

// styles are the ways in which a slot can print its figure.
var styles = map[string]func(f Figure, currency string) string{
	"":        Figure.inWords,
	"earn":    func(f Figure, currency string) string { return signed("earn ", "lose ", f.Value, currency) },
	"earns":   func(f Figure, currency string) string { return signed("earns ", "loses ", f.Value, currency) },
	"bid":     func(f Figure, currency string) string { return BidInWords(Rate(f.Value), currency) },
	"nth":     func(f Figure, _ string) string { return ordinal(f.Value) },
	"GPU":     countOf("GPU"),
	"job":     countOf("job"),
	"node":    countOf("node"),
	"replica": countOf("replica"),
	"use": func(f Figure, _ string) string {
		if f.Text == string(Parked) {
			return "parking"
		}
		return f.Text
	},
	"the": func(f Figure, _ string) string {
		if strings.HasPrefix(f.Text, "a ") {
			return f.Text
		}
		return "the " + f.Text
	},
}

func (s slot) show(f Figure, currency string) string {
	switch {
	case s.want != "":
		return ""
	case s.style == "*":
		star, _ := s.match(f.Name)
		return star
	}
	return styles[s.style](f, currency)
}

// teller writes the sentences of one reason.
type teller struct {
	currency  string
	untold    []Figure
	sentences []string
}

func (t *teller) add(sentence string) {
	if sentence != "" {
		t.sentences = append(t.sentences, sentence)
	}
}

// writePhrase writes a phrase and reports true if all its figures are still untold.
func (t *teller) writePhrase(p phrase) bool {
	for _, s := range p.slots {
		if !slices.ContainsFunc(t.untold, s.fits) {
			return false
		}
	}
	text := p.texts[0]
	var told []int
	for i, s := range p.slots {
		at := slices.IndexFunc(t.untold, s.fits)
		told = append(told, at)
		shown := s.show(t.untold[at], t.currency)
		if text == "" && s.style == "use" {
			shown = strings.ToUpper(shown[:1]) + shown[1:]
		}
		text += shown
		if after := p.texts[i+1]; after != "." || !endsSentence(shown) {
			text += after
		}
	}
	slices.Sort(told)
	for _, at := range slices.Backward(slices.Compact(told)) {
		t.untold = slices.Delete(t.untold, at, at+1)
	}
	t.add(text)
	return true
}

// tellAll writes each phrase as often as it fits.
func (t *teller) tellAll(list []phrase) {
	for _, p := range list {
		for len(t.untold) > 0 && t.writePhrase(p) {
		}
	}
}

func endsSentence(text string) bool {
	return text != "" && strings.ContainsRune(".!?", rune(text[len(text)-1]))
}

// inWords formats a figure for a sentence, where it has no column to line up with.
func (f Figure) inWords(currency string) string {
	switch f.Unit {
	case UnitRate:
		return RateInWords(Rate(f.Value), currency)
	case UnitMoney:
		return AmountInWords(Money(f.Value), currency)
	case UnitPrice:
		return AmountInWords(Money(f.Value), currency) + "/kWh"
	case UnitPPM:
		return ShareInWords(PPM(f.Value))
	case UnitMilli:
		return SpanInWords(time.Duration(f.Value) * time.Millisecond)
	}
	return f.Show(currency)
}

// AmountInWords formats money for a sentence: in cents, or with two digits if it is below ten cents.
func AmountInWords(m Money, currency string) string {
	decimals := 2
	switch size := magnitude(int64(m)); {
	case size < 50:
		decimals = 6
	case size < 10_000:
		decimals = 4
	case size < 100_000:
		decimals = 3
	}
	return trimZeros(Decimal(int64(m), decimals), 2) + " " + currency
}

// RateInWords formats money per hour for a sentence.
func RateInWords(r Rate, currency string) string { return AmountInWords(Money(r), currency) + "/h" }

// BidInWords formats a bid. It keeps four decimals, because people copy it into a job.
func BidInWords(r Rate, currency string) string {
	return trimZeros(Decimal(int64(r), 4), 2) + " " + currency + "/GPU-h"
}

// ShareInWords formats a percentage without trailing zeros.
func ShareInWords(p PPM) string { return trimZeros(Decimal(int64(p)*100, 2), 0) + " %" }

// SpanInWords formats a duration for a sentence, where a bare "m" would read as metres.
func SpanInWords(d time.Duration) string {
	text := FormatSpan(d)
	if strings.HasSuffix(text, " m") {
		return text + "in"
	}
	return text
}

// WouldEarnInWords says "would earn 0.33 USD/h" or "would lose 0.02 USD/h".
func WouldEarnInWords(net Rate, currency string) string {
	return signed("would earn ", "would lose ", int64(net), currency)
}

func signed(gain, loss string, rate int64, currency string) string {
	if rate < 0 {
		return loss + RateInWords(Rate(-rate), currency)
	}
	return gain + RateInWords(Rate(rate), currency)
}

// trimZeros removes the zeros at the end of a decimal number, but keeps so many decimals.
func trimZeros(number string, keep int) string {
	end := max(len(strings.TrimRight(number, "0")), strings.IndexByte(number, '.')+1+keep)
	return strings.TrimSuffix(number[:end], ".")
}

func countOf(noun string) func(Figure, string) string {
	return func(f Figure, _ string) string {
		if f.Value == 1 {
			return "1 " + noun
		}
		return fmt.Sprintf("%d %ss", f.Value, noun)
	}
}

func ordinal(n int64) string {
	suffix := "th"
	if n%100/10 != 1 && n%10 >= 1 && n%10 <= 3 {
		suffix = [...]string{"st", "nd", "rd"}[n%10-1]
	}
	return strconv.FormatInt(n, 10) + suffix
}
