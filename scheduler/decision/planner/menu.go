package planner

import (
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A menu lists the mining options of like devices, before any device's own measurements apply.
type menu struct {
	key     menuKey
	options []market.Option
	figures string // See optionsKey.
}

type menuKey struct {
	kind                      workload.DeviceKind
	model                     workload.ModelName
	class, version, algorithm string
	pools                     market.Pools
	powerRange                workload.PowerRange
}

// menus builds each menu once. It is not safe for concurrent use.
type menus struct {
	*base
	rater  *state.Rater
	known  map[menuKey]*menu
	priced map[*menu]bool
	last   *menu // Neighbours are mostly alike.
	sizes  nodeSizes
	// compared is the last answer of remeasured for a device without figures of its own.
	compared struct {
		orderKey
		differs bool
	}
}

// orderKey is all that remeasured reads of a device without figures of its own.
type orderKey struct {
	menu        *menu
	kind        workload.DeviceKind
	site        workload.SiteName
	hall        workload.HallName
	option      workload.OptionID
	hash, watts int64
}

func (m *menus) of(d *state.Device, pools market.Pools) *menu {
	key := menuKey{d.Kind, d.Model, market.DeviceClassOf(d.Device), d.Version, d.Algorithm, pools, d.PowerRange}
	if m.last != nil && m.last.key == key {
		return m.last
	}
	if m.known == nil {
		m.known = map[menuKey]*menu{}
	}
	if m.known[key] == nil {
		rating := m.rate(*d).OfModel()
		options := rating.Options(pools)
		m.known[key] = &menu{key: key, options: options, figures: optionsKey(options, rating)}
	}
	m.last = m.known[key]
	return m.last
}

// tunedFor returns the menu with the options of a card that has its own tuning, and m for any other device.
func (m *menu) tunedFor(rating market.Rating) *menu {
	if !rating.Tuned() {
		return m
	}
	return &menu{key: m.key, options: rating.Options(m.key.pools)}
}

// figuresOf returns the optionsKey of one device.
func (m *menu) figuresOf(rating market.Rating) string {
	return optionsKey(m.tunedFor(rating).options, rating)
}

// option finds an option by its id.
func (m *menu) option(id workload.OptionID) (market.Option, bool) {
	i := slices.IndexFunc(m.options, func(o market.Option) bool { return o.ID == id })
	if i < 0 {
		return market.Option{}, false
	}
	return m.options[i], true
}

// optionsKey encodes a device's hashrate and draw on each option. It leaves out pools and miners, so a device that
// needs a fallback stays in its class.
func optionsKey(options []market.Option, rating market.Rating) string {
	text := make([]byte, 0, 64)
	for _, o := range options {
		o = rating.Measure(o)
		text = append(text, o.ID...)
		text = strconv.AppendInt(append(text, ' '), o.Hashrate, 36)
		text = strconv.AppendInt(append(text, ' '), int64(o.Watts), 36)
		if o.Trial {
			text = append(text, '?')
		}
		text = append(text, ';')
	}
	return string(text)
}

// rate rates a device under the board's policy.
func (b *base) rate(d state.Device) state.Rating { return b.View.Rate(b.Policy.Set, &d) }

// ratingOf is rate for a whole fleet.
func (m *menus) ratingOf(d *state.Device) state.Rating {
	if m.rater == nil {
		m.rater = m.View.Rater(m.Policy.Set)
	}
	return m.rater.Rate(d)
}

// remeasured reports whether a measurement contradicts the figures by which a device was assigned to mine. Its
// dwell then ends, as a dwell guards only against price changes.
func (m *menus) remeasured(d *state.Device, menu *menu) bool {
	if m.hasOwnFigures(d) {
		return m.usesOwnFigures(d) && m.differsFromOrder(d, menu)
	}
	key := orderKey{menu, d.Kind, d.Site, d.Hall, d.Assigned.Option, d.Work.Hash, d.Work.Watts}
	if key != m.compared.orderKey {
		m.compared.orderKey, m.compared.differs = key, m.differsFromOrder(d, menu)
	}
	return m.compared.differs
}

func (m *menus) differsFromOrder(d *state.Device, menu *menu) bool {
	rating := m.ratingOf(d)
	o, offered := menu.tunedFor(rating.Rating).option(d.Assigned.Option)
	if !offered || !m.View.Has(state.FeatureReadings) {
		return false
	}
	o = rating.Measure(o)
	return o.HashrateMeasured && (o.Hash != d.Work.Hash || rating.AtMeter(o.Watts) != d.Work.Watts)
}

func (b *base) hasOwnFigures(d *state.Device) bool {
	return len(d.Measured)+len(d.Readings) > 0 || b.tuned[d.ID]
}

// usesOwnFigures reports whether the round values a device by its own figures. A GPU in a job counts by its model's,
// so that a busy hall has few classes, unless the job is marginal.
func (b *base) usesOwnFigures(d *state.Device) bool {
	return b.hasOwnFigures(d) && (d.Assigned.Kind != workload.Training || b.inMarginalJob(d))
}

// standsForModel reports whether a tuned card's figures serve for its model. A model whose cards are all tuned
// never finishes a trial of its own.
func (b *base) standsForModel(d *state.Device, m *menu) bool {
	return b.tuned[d.ID] && slices.ContainsFunc(m.options, func(o market.Option) bool { return o.Trial })
}
