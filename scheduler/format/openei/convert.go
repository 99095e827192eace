package openei

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// NoteKind says how a tariff may differ from its rate.
type NoteKind string

const (
	Omitted NoteKind = "not imported" // The tariff lacks a term of the rate.
	Assumed NoteKind = "assumed"      // The rate leaves a term open, or the tariff comes only close to it.
)

// Note names a term that a person should compare with the contract. Key is its place in the rate.
type Note struct {
	Kind      NoteKind
	Key, Text string
}

func (n Note) String() string { return fmt.Sprintf("%s: %s: %s", n.Kind, n.Key, n.Text) }

// Country returns the code of the rate's country. Early versions of the API know only the USA.
func (r Rate) Country() string { return cmp.Or(strings.ToUpper(r.fields["country"].excerpt()), "USA") }

// Title describes the rate on one line.
func (r Rate) Title() string {
	title := cmp.Or(r.Name, "A rate without a name")
	if r.Utility != "" {
		title = r.Utility + ": " + title
	}
	if r.Start != "" {
		title += ", from " + r.Start
	}
	if r.End != "" {
		title += ", until " + r.End
	}
	return title
}

// Convert returns a valid Tariff document, whose comments repeat the notes. An empty name stands for the rate's.
func (r Rate) Convert(name, currency string) (document []byte, notes []Note, err error) {
	c := &converter{fields: maps.Clone(r.fields), currency: currency, noted: map[Note]bool{}}
	c.checkConflicts(c.fields)
	c.readInterval()
	demand := c.demandCharges()
	energy := c.energyCharges()
	charges := slices.Concat(energy, c.fuelCharges(), demand, c.fixedCharges())
	if c.err != nil {
		return nil, nil, c.err
	}
	if len(charges) == 0 {
		return nil, nil, workload.Errorf(workload.Invalid, "the rate has no prices").Hint(downloadHint)
	}
	if len(energy) == 0 {
		c.note(Assumed, "energyratestructure", "is missing, so energy costs nothing; add your supplier's price")
		charges = slices.Insert(charges, 0, config.Charge{Name: "energy", Price: c.price(0, "kWh")})
	}
	if r.End != "" {
		c.note(Omitted, "enddate", "the rate's end on %s; look for a later rate", r.End)
	}
	prose := c.noteScope()
	c.noteRest(c.fields)
	c.noteRest(r.beside)
	slices.SortStableFunc(c.notes, func(a, b Note) int { return cmp.Compare(b.Kind, a.Kind) })

	body := config.Render(config.Document{
		Kind:   config.KindTariff,
		Name:   cmp.Or(name, slug(r.Name), "openei"),
		Tariff: &config.Tariff{Currency: currency, Charges: charges},
	})
	document = slices.Concat(r.header(c.notes, prose), body)
	if _, err := config.Parse("Tariff", document); err != nil {
		return nil, nil, workload.Errorf(workload.Invalid, "cannot convert the rate to a valid tariff: %v", err).Hint(correctionHint)
	}
	return document, c.notes, nil
}

const correctionHint = "correct the file from the utility's rate sheet"

// converter holds the keys that are still unread. It keeps the first error, and goes on with zero values.
type converter struct {
	fields     object
	currency   string
	minutes    int // This is the demand interval, or 0 if the rate states none.
	hasRatchet bool
	notes      []Note
	noted      map[Note]bool
	err        error
}

func (c *converter) fail(v value, format string, args ...any) {
	if c.err == nil {
		c.err = workload.FieldErrorf(workload.Invalid, v.path, format, args...).Hint(correctionHint)
	}
}

func (c *converter) note(kind NoteKind, key, format string, args ...any) {
	note := Note{kind, key, fmt.Sprintf(format, args...)}
	if !c.noted[note] {
		c.noted[note] = true
		c.notes = append(c.notes, note)
	}
}

func (c *converter) checkConflicts(o object) {
	for _, key := range slices.Sorted(maps.Keys(o)) {
		if o[key].conflict {
			c.fail(o[key], "is given twice, with different values")
		}
	}
}

// noteScope notes what the bill may hold besides the rate's figures, and returns the rate's free text.
func (c *converter) noteScope() (prose []value) {
	service := c.fields.take("servicetype")
	if kind := strings.ToLower(service.text()); kind == "delivery" || kind == "energy" {
		c.note(Omitted, service.path, "the rate covers only %s; add the rest of your bill", kind)
	}
	var keys []string
	for _, key := range proseKeys {
		if v := c.fields.take(key); !v.isEmpty() {
			prose = append(prose, v)
			keys = append(keys, v.path)
		}
	}
	if len(prose) > 0 {
		c.note(Omitted, strings.Join(keys, ", "), "any terms in free text, which the tariff's comments quote")
	}
	return prose
}

// noteRest names the unread keys that may carry money.
func (c *converter) noteRest(o object) {
	for _, key := range slices.Sorted(maps.Keys(o)) {
		v := o[key]
		if v.isEmpty() || slices.Contains(descriptiveKeys, key) {
			continue
		}
		amount := strings.TrimSpace(v.excerpt() + " " + o[key+"units"].excerpt())
		c.note(Omitted, v.path, "%s (%s)", cmp.Or(unsupportedTerms[key], "an unknown key"), amount)
	}
}

// money adds up amounts in millionths. key names them in a note.
func (c *converter) money(key string, amounts ...value) int64 {
	const maxAmount = 1e8
	var micro float64
	for _, v := range amounts {
		micro += c.number(v, -maxAmount, maxAmount) * 1e6
	}
	if math.Abs(micro-math.Round(micro)) > 1e-3 { // A smaller difference is the noise of floats.
		c.note(Assumed, key, "prices are rounded to six decimals")
	}
	return round(micro)
}

func round(n float64) int64 { return int64(math.Round(n)) }

func (c *converter) price(micro int64, unit string) *config.Price {
	return &config.Price{Amount: config.Amount{Micro: micro, Currency: c.currency}, Unit: unit}
}

func (c *converter) fixedCharges() []config.Charge {
	fee, unit := c.fields.take("fixedchargefirstmeter"), c.fields.take("fixedchargeunits")
	earlier := c.fields.take("fixedmonthlycharge") // Version 3 of the API has this key instead.
	micro, monthly := c.money(fee.path, fee), c.money(earlier.path, earlier)
	period := strings.TrimPrefix(strings.ToLower(unit.text()), "$/")
	switch {
	case micro == 0:
		micro, period = monthly, "month"
	case period == "":
		period = "month"
		c.note(Assumed, unit.path, "is missing, so the fixed charge is monthly")
	case period != "day" && period != "month" && period != "year":
		c.fail(unit, "%q is none of $/day, $/month and $/year", unit.excerpt())
	}
	if monthly != 0 && (monthly != micro || period != "month") {
		c.note(Omitted, earlier.path, "a second fixed charge beside %s (%s)", fee.path, earlier.excerpt())
	}
	if micro == 0 {
		return nil
	}
	return []config.Charge{{Name: "fixed", Price: c.price(micro, period)}}
}
