package nvml

import "github.com/sluice-project/sluice/workload"

// idleDivisor divides a card's default power limit to estimate its idle draw, until the card is seen at rest.
const idleDivisor = 10

// divideDraw returns a device's part of the draw of a card in MIG mode, in watts. The card keeps its idle draw,
// as it does in profiles. The instances at work divide the rest by their compute slices.
func (d *Driver) divideDraw(f facts, cardWatts int64) int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	card, known := d.gpus[f.cardUUID()]
	if !known || cardWatts < 0 {
		return cardWatts
	}
	var own, working int64
	for uuid, g := range d.gpus { // These are sums, so order does not matter.
		if g.facts.Parent != card.facts.UUID || !g.works() {
			continue
		}
		slices := int64(1)
		if part, is := workload.PartOf(model(g.facts.Name)); is {
			slices = part.N
		}
		working += slices
		if uuid == f.UUID {
			own = slices
		}
	}
	rests := working == 0 && len(card.last.Processes) == 0
	if cardWatts < card.idleWatts || (card.idleWatts == 0 && rests) {
		card.idleWatts = cardWatts
	}
	idle := card.idleWatts
	if idle == 0 {
		idle = int64(card.facts.DefaultMW) / 1000 / idleDivisor
	}
	// The books take 0 W of a working device for a missing reading, so each slice gets at least 1 W.
	idle = max(min(idle, cardWatts-working), 0)
	switch {
	case working == 0 && f.Parent == "":
		return cardWatts
	case f.Parent == "":
		return idle
	case own == 0:
		return 0
	}
	return ((cardWatts-idle)*own + working/2) / working
}

// cardUUID returns the UUID of the GPU, or of the GPU that a MIG instance is part of.
func (f facts) cardUUID() string {
	if f.Parent != "" {
		return f.Parent
	}
	return f.UUID
}
