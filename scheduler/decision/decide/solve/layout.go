package solve

import (
	"math"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/lp"
)

// layout is the order of the rows that couple jobs and mining. The price search, the linear programs and the
// proofs share it. Classes come first, and each field is the position of the first row of its kind.
type layout struct {
	zone, place, row, moves int
	tier, coin              int // Only linear programs have these; a vector ends before them.
}

func (in *instance) compileLayout() {
	at := &in.first
	at.zone = len(in.p.Classes)
	at.place = at.zone + len(in.p.Zones)
	at.row = at.place + len(in.places)
	at.moves = at.row + len(in.p.Rows)
	at.tier = at.moves + 1
	at.coin = at.tier + len(in.tiers)
}

// vector has a figure for each coupling row: its price, its slack, or the step
// that its price takes. Prices are in nano for a unit of the row.
type vector struct {
	all   []float64 // all holds the parts below, one after another.
	class []float64 // These rows count devices.
	zone  []float64 // These rows count watts.
	place []float64 // These rows count places.
	row   []float64 // These count row units, or the devices of a tenant.
	moves []float64 // This single row counts the devices that move.

	// Cases of a proof have prices for these as well.
	quota []float64 // These rows count the places of a contract.
	job   []float64 // Each job pays this for running.
}

// vector returns a zero vector without quotas and jobs.
func (in *instance) vector() vector { return in.parts(make([]float64, in.first.tier)) }

// caseVector returns a zero vector with quotas and jobs.
func (in *instance) caseVector() vector {
	return in.parts(make([]float64, in.first.tier+len(in.quotas)+len(in.p.Jobs)))
}

// parts splits a list of figures into the parts of a vector.
func (in *instance) parts(all []float64) vector {
	at := &in.first
	v := vector{all: all, class: all[:at.zone], zone: all[at.zone:at.place], place: all[at.place:at.row], row: all[at.row:at.moves], moves: all[at.moves:at.tier]}
	if cases := all[at.tier:]; len(cases) > 0 {
		v.quota, v.job = cases[:len(in.quotas)], cases[len(in.quotas):]
	}
	return v
}

// readProgram takes the prices of a linear program's solution. There soft rows are
// floors, whose prices are negative, and count whole units in place of ppm.
func (v *vector) readProgram(in *instance, s *lp.Solution) {
	for i := range v.all[:in.first.tier] {
		v.all[i] = math.Max(0, s.Dual[i])
	}
	for r := range v.row {
		if in.rows[r].soft {
			v.row[r] = math.Max(0, -s.Dual[in.first.row+r]/decide.PPM)
		}
	}
}

// readDuals takes the integer prices of a proof.
func (v *vector) readDuals(in *instance, d *decide.Duals) {
	for c := range v.class {
		v.class[c] = float64(d.Class[c])
	}
	for z := range v.zone {
		v.zone[z] = float64(d.Zone[z]) / 1e6
	}
	if len(d.Place) == len(v.place) { // Offers may have become unusable since.
		for i, x := range d.Place {
			v.place[i] = float64(x)
		}
	}
	for r := range v.row {
		v.row[r] = float64(d.Row[r])
		if in.p.Rows[r].Kind != decide.RowTenant {
			v.row[r] /= 1e9
		}
	}
	v.moves[0] = float64(d.Moves)
}

// duals rounds prices to the integers of a proof and raises those of classes so
// that entering an option never pays above them.
func (v *vector) duals(in *instance) decide.Duals {
	p := in.p
	d := decide.Duals{Class: make([]int64, len(v.class)), Zone: make([]int64, len(v.zone)), Row: make([]int64, len(v.row)), Place: make([]int64, len(v.place))}
	for c, x := range v.class {
		d.Class[c] = rounded(x, maxDual)
	}
	for z, x := range v.zone {
		if in.capZ[z] >= 0 {
			d.Zone[z] = rounded(x*1e6, maxZone)
		}
	}
	for r, x := range v.row {
		if p.Rows[r].Kind != decide.RowTenant {
			x *= 1e9
		}
		d.Row[r] = rounded(x, maxDual)
	}
	for i, x := range v.place {
		d.Place[i] = rounded(x, maxDual)
	}
	if p.Policy.MaxMoves > 0 {
		d.Moves = rounded(v.moves[0], maxDual)
	}
	in.repair(&d)
	return d
}

func rounded(x, most float64) int64 {
	if !(x > 0) {
		return 0
	}
	return int64(math.Min(x+0.5, most))
}
