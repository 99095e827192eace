package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// State is a miner's operating state.
type State string

// These are the states of a miner.
const (
	StateUnknown  State = ""
	StateMining   State = "mining"
	StateAsleep   State = "asleep" // The miner was told to stop hashing, and its API still answers.
	StateStarting State = "starting"
	StateIdle     State = "idle" // The miner is on but does not hash, and does not report being put to sleep.
	StateFailed   State = "failed"
)

// Report holds the validated data from one miner. An empty or nil field is unknown.
type Report struct {
	Family   Family `json:"family"`
	Make     string `json:"make,omitempty"`
	Model    string `json:"model,omitempty"`
	Firmware string `json:"firmware,omitempty"` // Firmware is "stock" for the maker's own.
	Version  string `json:"version,omitempty"`  // Version is the firmware's version.
	Built    string `json:"built,omitempty"`    // Built is the firmware's build date, as reported.
	API      string `json:"api,omitempty"`      // API is the API's name, such as "cgminer 4.9.0".
	Serial   string `json:"serial,omitempty"`
	MAC      string `json:"mac,omitempty"` // MAC is in lower case, with colons.
	Hostname string `json:"hostname,omitempty"`

	Algorithm string `json:"algorithm,omitempty"` // Algorithm is reported or implied by the model.
	State     State  `json:"state,omitempty"`
	Mode      string `json:"mode,omitempty"`    // Mode is the miner's name for its power mode.
	Elapsed   *int64 `json:"elapsed,omitempty"` // Elapsed is the mining software's uptime in seconds.
	Settled   bool   `json:"settled"`           // Settled is set after the first minute of uptime.

	Hashrate   *Rate  `json:"hashrate,omitempty"`
	Nominal    *Rate  `json:"nominal,omitempty"` // Nominal is the hashrate that the miner says it should reach.
	Power      *Power `json:"power,omitempty"`
	PowerLimit *int64 `json:"power_limit,omitempty"` // PowerLimit is in watts.

	Temperatures []Temperature `json:"temperatures,omitempty"`
	Fans         []Fan         `json:"fans,omitempty"`
	Boards       []Board       `json:"boards,omitempty"`
	Errors       []Fault       `json:"errors,omitempty"` // Errors are reported by the miner or inferred from its boards.
	Pools        []Pool        `json:"pools,omitempty"`

	Accepted       *int64 `json:"accepted,omitempty"` // Accepted counts shares.
	Rejected       *int64 `json:"rejected,omitempty"` // Rejected counts shares.
	Work           *int64 `json:"work,omitempty"`     // Work is the number of hashes, in thousands, that the accepted shares represent.
	HardwareErrors *int64 `json:"hardware_errors,omitempty"`

	// Warnings say what was rejected or looks wrong, and why.
	Warnings []Warning `json:"warnings,omitempty"`
	// Partial means that a reply was cut off and only its beginning is here.
	Partial bool `json:"partial,omitempty"`
	// Missed is set if at least one request of this reading got no answer, so fields may be missing.
	Missed bool `json:"-"`
	// LoginRefused is set if the miner has refused the login for a request of this reading.
	LoginRefused bool `json:"-"`
	// WorkMode is the number by which stock Antminer firmware reports Mode, such as "1" for sleep.
	WorkMode string `json:"-"`
	// Throttled is set if a setting besides Mode holds the hashrate below the nominal one.
	Throttled bool `json:"-"`
	// Stop is what a sleeping miner says about the cause.
	Stop StopReason `json:"-"`

	workingBoards workload.PPM // See workload.Sample.Boards.
}

// Rate is a hashrate with the field it came from.
type Rate struct {
	PerSecond int64  `json:"per_second"` // The unit is hashes/s, or solutions/s for equihash, rounded down.
	Milli     int64  `json:"milli"`      // This is the same rate in thousandths.
	Source    string `json:"source"`
	Text      string `json:"text"` // This is the value as reported.
	Unit      string `json:"unit"` // This is the unit of Text.
}

// Power is a miner's power draw at the boards or at the wall.
type Power struct {
	Watts     int64  `json:"watts"` // This is rounded to the nearest watt.
	Milliwatt int64  `json:"milliwatts"`
	Source    string `json:"source"`
	// Estimated means that the value was computed, by the firmware or from volts and amperes, and not
	// measured.
	Estimated bool `json:"estimated"`
}

// Temperature summarises the sensors of one field. MilliC is the highest of their values.
type Temperature struct {
	Location string `json:"place"`           // It is chip, board, controller, inlet, outlet, regulator, supply or ambient.
	Board    *int   `json:"board,omitempty"` // This is the miner's own number for the board.
	MilliC   int64  `json:"milli_c"`
	Low      int64  `json:"low_milli_c"` // This is the lowest of the values.
	Sensors  int    `json:"sensors"`
	Source   string `json:"source"`
}

// Fan is one of a miner's fans. A negative value is unknown.
type Fan struct {
	Name    string `json:"name"`
	RPM     int64  `json:"rpm"`
	Percent int64  `json:"percent"` // This is the commanded speed, as a percentage of the maximum.
}

// Board is one hash board. A negative value is unknown.
type Board struct {
	Index  int    `json:"index"`
	Chips  int64  `json:"chips"`
	Bad    int64  `json:"bad"`  // Bad counts the chips that the miner marks as broken.
	Rate   int64  `json:"rate"` // Rate is in hashes/s.
	Status string `json:"status,omitempty"`

	longAverage int64 // This is its longest average in hashes/s, or 0 if unknown.
	vacant      bool  // The slot shows no sign of a board.
}

// Fault is an error the device reports.
type Fault struct {
	Code   string `json:"code,omitempty"`
	Text   string `json:"text,omitempty"`
	Source string `json:"source"`
	At     string `json:"at,omitempty"` // At is the time of the fault by the miner's own clock.
}

// Pool is a pool that the miner has configured. It never includes the password.
type Pool struct {
	URL      string `json:"url"`
	User     string `json:"user,omitempty"`
	Status   string `json:"status,omitempty"` // Status is the miner's own word, in lower case.
	Active   bool   `json:"active"`
	Priority int64  `json:"priority"`
	Accepted int64  `json:"accepted"` // It is -1 if unknown.
	Rejected int64  `json:"rejected"` // It is -1 if unknown.
	// RejectRate is the part of the shares that the pool has rejected, from firmware that counts none.
	RejectRate workload.PPM `json:"reject_rate_ppm,omitempty"`
}

// Warning describes a value that was rejected, or another fact that an operator should know.
type Warning struct {
	Field  string `json:"field"`
	Value  string `json:"value,omitempty"`
	Reason string `json:"reason"`
}

// ActivePool returns the pool that the miner works for, and reports whether the miner names one.
func (r *Report) ActivePool() (Pool, bool) {
	for _, p := range r.Pools {
		if p.Active {
			return p, true
		}
	}
	return Pool{}, false
}

// AllPoolsDead reports whether a device says that it reaches none of its pools.
func (r *Report) AllPoolsDead() bool {
	dead := 0
	for _, p := range r.Pools {
		if p.Active || p.Status != "dead" {
			return false
		}
		dead++
	}
	return dead > 0 && (r.Hashrate == nil || r.Hashrate.Milli == 0)
}

// Hottest returns the highest chip temperature in thousandths of a degree. Without one it uses the
// boards, and then any sensor.
func (r *Report) Hottest() (int64, bool) {
	for _, location := range []string{"chip", "board", ""} {
		best, found := int64(0), false
		for _, t := range r.Temperatures {
			if (location == "" || t.Location == location) && (!found || t.MilliC > best) {
				best, found = t.MilliC, true
			}
		}
		if found {
			return best, true
		}
	}
	return 0, false
}

// Sample converts the report to the agent's sample. It leaves the shares unknown, because the miner's
// session reports them.
func (r *Report) Sample(at workload.Instant) workload.Sample {
	s := workload.UnknownSample("", at)
	if r.Power != nil {
		s.Watts = workload.BoardWatts(r.Power.Watts)
	}
	if t, ok := r.Hottest(); ok && t >= 0 {
		s.MilliC = t
	}
	if r.Hashrate != nil {
		s.Hashrate = r.Hashrate.Milli
	}
	s.NoPool = r.AllPoolsDead()
	s.BoardFault = summarizeFaults(slices.DeleteFunc(slices.Clone(r.Errors), func(f Fault) bool { return !IsBoardFault(f) }))
	s.FanFault, s.FanStopped, s.FanRPM = r.fanFault(), r.hashesWithoutFan(), r.slowestFan()
	if r.PowerLimit != nil {
		s.PowerTarget = workload.BoardWatts(max(*r.PowerLimit, 0))
	}
	s.Boards = r.workingBoards
	if s.Hashrate > 0 && len(r.Pools) > 0 {
		p, reported := r.ActivePool()
		if !reported {
			p = r.Pools[0]
		}
		s.Pool, s.User, s.RejectRate = Endpoint(p.URL), p.User, p.RejectRate
	}
	return s
}

// Setting returns a name for the miner's power mode and power limit, and the hashrate in millihashes/s that is
// expected with them. That rate is -1 if the miner is throttled, and 0 if it is asleep or unknown.
func (r *Report) Setting() (name string, rated int64) {
	mode := strings.ToLower(r.Mode)
	if r.State == StateAsleep {
		return "", 0
	}
	name = mode
	if r.PowerLimit != nil {
		name += " " + strconv.FormatInt(*r.PowerLimit, 10)
	}
	atTarget := r.PowerLimit != nil && r.Power != nil && r.Power.Watts >= *r.PowerLimit/10*9
	switch {
	case atTarget, r.Throttled, strings.Contains(mode, "low"), strings.Contains(mode, "eco"), strings.Contains(mode, "efficien"):
		rated = -1
	case r.Nominal != nil:
		rated = r.Nominal.Milli
	}
	return name, rated
}

// UUID returns the miner's name, based on its MAC, else its serial number, else its address. It is
// empty for a recording that has none of them.
func (r *Report) UUID(address string) string { return append(r.Names(address), "")[0] }

// Names returns all UUIDs that the miner may have, the most stable first.
func (r *Report) Names(address string) (names []string) {
	if r.MAC != "" {
		names = append(names, workload.UUIDOfMAC(r.MAC))
	}
	if r.Serial != "" {
		names = append(names, "asic-"+strings.ToLower(SafeName(r.Serial)))
	}
	if address != "" {
		names = append(names, "asic-at-"+SafeName(address))
	}
	return names
}

// FillIdentity copies missing identity fields from an earlier report, because a busy miner sometimes
// skips a query.
func (r *Report) FillIdentity(before *Report) {
	for _, f := range []struct {
		now  *string
		then string
	}{{&r.MAC, before.MAC}, {&r.Serial, before.Serial}, {&r.Model, before.Model}, {&r.Make, before.Make}, {&r.Firmware, before.Firmware}, {&r.Version, before.Version}, {&r.Algorithm, before.Algorithm}} {
		if *f.now == "" {
			*f.now = f.then
		}
	}
}

// SafeName replaces the characters that an identifier must not contain with dashes.
func SafeName(s string) string {
	return strings.Map(func(c rune) rune {
		if (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '.' {
			return c
		}
		return '-'
	}, s)
}

// Device converts the report of the miner at an address to the agent's device record, including its health.
func (r *Report) Device(address string) workload.Device {
	d := workload.Device{UUID: r.UUID(address), Kind: workload.ASIC, Model: workload.ModelName(r.Model), Health: workload.Healthy}
	if d.Model == "" {
		d.Model = workload.ModelName(strings.TrimSpace(cmp.Or(r.Make, string(r.Family)) + " of unknown model"))
	}
	d.AddConditions(r.conditions()...)
	return d
}

// conditions returns what the miner's state, faults and fans say is wrong. Warnings are no conditions.
func (r *Report) conditions() (list []workload.DeviceCondition) {
	if r.State == StateFailed {
		return append(list, workload.NewCondition(workload.FaultFailed, cmp.Or(summarizeFaults(r.Errors), "the miner says that it has failed")))
	}
	if own := slices.DeleteFunc(slices.Clone(r.Errors), r.mayComeFromPool); len(own) > 0 {
		list = append(list, workload.NewCondition(workload.FaultHardwareErrors, summarizeFaults(own)))
	}
	if others := slices.DeleteFunc(slices.Clone(r.Errors), func(f Fault) bool { return !r.mayComeFromPool(f) }); len(others) > 0 {
		list = append(list, workload.NewCondition(workload.FaultErrors, summarizeFaults(others)))
	}
	if i := slices.IndexFunc(r.Fans, func(f Fan) bool { return f.RPM == 0 && f.Percent > 0 }); i >= 0 && r.State == StateMining {
		list = append(list, workload.NewCondition(workload.FaultFanStalled, "fan "+r.Fans[i].Name+" stands still though it is driven"))
	}
	return list
}

// mayComeFromPool reports whether an outage could cause an error. A Whatsminer's codes for pools and rates begin at 2000.
func (r *Report) mayComeFromPool(f Fault) bool {
	ofRate := r.Family == Whatsminer && len(f.Code) == 4 && f.Code[0] == '2'
	return ofRate || containsAny(f.Text, "pool", "stratum", "network", "hashrate", "hash rate")
}

func summarizeFaults(faults []Fault) string {
	var parts []string
	for _, f := range faults[:min(len(faults), 4)] {
		text := strings.TrimSpace(f.Code + " " + f.Text)
		if f.At != "" {
			text += " (" + f.At + ")"
		}
		parts = append(parts, text)
	}
	if len(faults) > 4 {
		parts = append(parts, "...")
	}
	return strings.Join(parts, "; ")
}

// Endpoint returns the host and port of a pool's URL in lower case.
func Endpoint(url string) string {
	if _, rest, ok := strings.Cut(url, "://"); ok {
		url = rest
	}
	url, _, _ = strings.Cut(url, "/")
	return strings.ToLower(url)
}
