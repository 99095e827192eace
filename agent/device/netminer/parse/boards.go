package parse

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload/pattern"
)

// boardsFault is the source of faults that we find by comparing boards; the device itself may
// not complain.
const boardsFault = "boards"

func IsBoardFault(f Fault) bool { return f.Source == boardsFault }

// boardsAfter is how many seconds after a start all boards of a device should hash: they are
// switched on one after the other.
const boardsAfter = 300

// design is how a model is built.
type design struct {
	boards int
	rate   int64 // hashes/s that the usual one is sold for; 0 is unknown
	sure   bool  // told of this very model, and not of its kind
}

const tera = 1_000_000_000_000

// antminerDesigns are models with their boards and terahashes, without spaces and dots. The
// slowest that is sold does four fifths of that or more.
var antminerDesigns = map[string]design{
	"s9": {3, 13 * tera, true}, "s9i": {3, 13 * tera, true}, "s9j": {3, 14 * tera, true}, "s15": {4, 28 * tera, true},
	"s17": {3, 53 * tera, true}, "s17pro": {3, 50 * tera, true}, "s17+": {3, 70 * tera, true}, "t17": {3, 40 * tera, true}, "t17+": {3, 58 * tera, true},
	"s19": {3, 95 * tera, true}, "s19pro": {3, 110 * tera, true}, "s19j": {3, 90 * tera, true}, "s19jpro": {3, 100 * tera, true}, "s19jpro+": {3, 120 * tera, true},
	"s19kpro": {3, 120 * tera, true}, "s19xp": {3, 140 * tera, true}, "t19": {3, 84 * tera, true}, "s19hyd": {4, 158 * tera, true}, "s19pro+hyd": {4, 198 * tera, true},
	"s21": {3, 200 * tera, true}, "s21+": {3, 216 * tera, true}, "s21pro": {3, 234 * tera, true}, "s21xp": {3, 270 * tera, true}, "t21": {3, 190 * tera, true},
	"s21hyd": {3, 335 * tera, true}, "s21+hyd": {3, 358 * tera, true},
	"l3+": {4, 504_000_000, true}, "l7": {3, 9_500_000_000, true}, "l9": {3, 16_000_000_000, true}, "ks3": {3, 9 * tera, true}, "ks5": {3, 20 * tera, true}, "ks5pro": {3, 21 * tera, true},
	"z15": {3, 420_000, true}, "z15pro": {3, 840_000, true}, "e9pro": {2, 3_680_000_000, true},
}

var (
	plainDesign = strings.NewReplacer(" ", "", ".", "", "-", "", "hydro", "hyd")
	// threeBoards are kinds of which no model has fewer, cooled by air or water.
	threeBoards = pattern.New(`^(Antminer [ST](17|19|2\d)|Whatsminer M[2-7]\d|Avalon 1[0-5]\d\d\b)`)
)

// designed tells how a device is built: by its model, else by its kind.
func (b *build) designed() design {
	if d, ok := antminerDesigns[plainDesign.Replace(strings.ToLower(strings.TrimPrefix(b.Model, "Antminer ")))]; ok && strings.HasPrefix(b.Model, "Antminer ") {
		return d
	}
	if b.slots > 0 {
		return design{boards: b.slots}
	}
	if threeBoards.MatchString(b.Model) {
		return design{boards: 3}
	}
	return design{}
}

// judgeBoards finds boards that are dead, missing or weak beside others that hash. A field that is
// not filled in, an empty slot and a board that was just switched on look like one of them, so that
// no sign counts alone. While a device sleeps nobody counts its chips: none is not zero then.
func (b *build) judgeBoards() {
	if b.State == StateAsleep {
		for i := range b.Boards {
			if b.Boards[i].Chips == 0 {
				b.Boards[i].Chips, b.Boards[i].Bad = -1, -1
			}
		}
	}
	hashing := 0
	for _, o := range b.Boards {
		if o.Rate > 0 {
			hashing++
		}
	}
	if b.State != StateMining || b.Elapsed != nil && !b.Settled || hashing == 0 {
		return
	}
	w := whole{design: b.designed(), hashing: int64(hashing)}
	if b.Hashrate != nil {
		w.rate = b.Hashrate.PerSecond
	}
	if w.made = w.design.rate; b.Nominal != nil {
		w.made = max(w.made, b.Nominal.PerSecond)
	}
	b.vacate(w)
	b.silentBoards(w)
	if b.Partial || b.Elapsed != nil && *b.Elapsed < boardsAfter {
		return
	}
	b.missingBoards(w)
	b.weakBoards(w)
}

// whole is what a device does with all its boards, beside what it should.
type whole struct {
	design
	hashing    int64 // boards
	rate, made int64 // hashes/s
}

// full reports whether a device does all that its model is sold for, whatever it says of its boards.
func (w whole) full() bool { return w.design.rate > 0 && w.rate/19 >= w.design.rate/20 }

// short reports whether a device does no more of what it is made for than the boards that hash
// would, of so many, and a third of one.
func (w whole) short(boards int) bool {
	return w.made > 0 && w.rate/(3*w.hashing+1) <= w.made/(3*int64(boards))
}

// lacks reports whether fewer boards than a model has are a fault: its very model is known and
// does less than it should, or its rate says how many there are.
func (w whole) lacks(boards int) bool {
	return w.boards > boards && !w.full() && (w.sure || w.short(w.boards))
}

// vacate leaves out slots that never held a board.
func (b *build) vacate(w whole) {
	held := 0
	for _, o := range b.Boards {
		if !o.vacant {
			held++
		}
	}
	b.Boards = slices.DeleteFunc(b.Boards, func(o Board) bool {
		if !o.vacant {
			return false
		}
		if w.lacks(held) {
			held++
			return false
		}
		if w.boards == 0 && w.short(held+1) {
			b.warn(boardsFault, strconv.Itoa(o.Index), "a slot without chips: empty, or its board is dead")
		}
		return true
	})
}

var (
	// unhurt are words of boards that stand still and are well: switched off by a person, or not up yet.
	unhurt = pattern.New(`disabled|\boff\b|init|start|tun|warm`)
	ailing = pattern.New(`fail|dead|sick|err`)
)

func (b *build) silentBoards(w whole) {
	for _, o := range b.Boards {
		blank := o.Rate < 0 && o.Chips >= 0 && !b.Partial && w.short(len(b.Boards)) // of its own rate it tells nothing
		if o.Rate > 0 || o.Rate < 0 && !blank || unhurt.MatchString(o.Status) {
			continue
		}
		if w.full() {
			b.warn(boardsFault, strconv.Itoa(o.Index), "a board without a rate, though the device does all that it is made for")
			continue
		}
		name := "board " + strconv.Itoa(o.Index)
		if !ailing.MatchString(o.Status) || !slices.ContainsFunc(b.Errors, func(f Fault) bool { return strings.HasPrefix(f.Text, name) }) { // else it says so itself
			b.fault("", name+" does not hash", boardsFault)
		}
	}
}

// missingBoards finds boards of which nothing is told. Where one that is told of stands still, that
// explains the rate, and brings a person to the device.
func (b *build) missingBoards(w whole) {
	told := len(b.Boards)
	if slices.ContainsFunc(b.Boards, func(o Board) bool { return o.Rate <= 0 }) {
		return
	}
	var gaps []string // numbers that are left out
	for i := 1; i < told; i++ {
		for n := b.Boards[i-1].Index + 1; n < b.Boards[i].Index && len(gaps) < listLimit; n++ {
			gaps = append(gaps, strconv.Itoa(n))
		}
	}
	missing := w.boards - told
	if w.boards == 0 && b.Family != CGMiner && len(gaps) > 0 && w.short(told+len(gaps)) {
		missing = len(gaps)
	} else if !w.lacks(told) {
		return
	}
	if len(gaps) == missing {
		for _, n := range gaps {
			b.fault("", "board "+n+" is missing", boardsFault)
		}
		return
	}
	b.fault("", strconv.Itoa(missing)+" of "+strconv.Itoa(told+missing)+" boards missing", boardsFault)
}

// weakBoards finds boards that do far less than those beside them: for want of chips, or by half
// where the whole device shows it.
func (b *build) weakBoards(w whole) {
	if len(b.Boards) < 2 || b.Family == CGMiner || b.Family == Other { // whose parts need not be alike
		return
	}
	var rates []int64
	chips := int64(0)
	for _, o := range b.Boards {
		rates = append(rates, o.Rate)
		chips = max(chips, o.Chips)
	}
	slices.Sort(rates)
	usual := rates[len(rates)/2] // of two the better
	for _, o := range b.Boards {
		n := strconv.Itoa(o.Index)
		switch {
		case o.Rate <= 0 || o.Rate >= usual:
		case o.Chips > 0 && o.Chips*20 <= chips*19 && o.Rate/9 <= usual/10:
			b.fault("", "board "+n+" works with "+strconv.FormatInt(o.Chips, 10)+" of "+strconv.FormatInt(chips, 10)+" chips", boardsFault)
		case max(o.Rate, o.usual)/6 <= usual/10 && w.made > 0 && w.rate/9 <= w.made/10:
			b.fault("", "board "+n+" does "+strconv.FormatInt(o.Rate*100/usual, 10)+" % of what the others do", boardsFault)
		}
	}
}

// traces are fields of a chain in STATS that hold something only where there is a board.
var traces = []string{"chain_rateideal", "freq", "freq_avg", "chain_hw", "chain_vol", "chain_voltage", "temp_pcb", "temp_chip", "temp2_"}

// counts reports whether some chain in STATS counts its chips: of a device that sleeps none does.
func counts(v lenient.Value) bool {
	for i := 1; i <= 16; i++ {
		if chips, _ := v.Get("chain_acn" + strconv.Itoa(i)).Int(); chips > 0 {
			return true
		}
	}
	return false
}

// traced reports whether a chain that counts no chips has a board all the same.
func traced(v lenient.Value, n string) bool {
	return slices.ContainsFunc(traces, func(key string) bool { return strings.ContainsAny(v.Get(key+n).Str(), "123456789") })
}

// vacantChain reports whether a chain of newer CGI tells of nothing but its slot.
func vacantChain(c lenient.Value) bool {
	chips, counted := chipCount(c.Get("asic_num"))
	return counted && chips == 0 && !slices.ContainsFunc([]string{"rate_ideal", "rate_real", "freq_avg", "sn"}, func(key string) bool {
		return strings.Trim(c.Get(key).Str(), "0. ") != ""
	})
}
