package conversion

import (
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

const yearMillis = replay.HoursAYear * workload.HourMillis

// Option is one share of the power for AI. Money is in micro-units.
type Option struct {
	Share      workload.PPM   `json:"share_ppm"`
	Servers    int64          `json:"servers"`
	GPUs       int64          `json:"gpus"`
	Investment workload.Money `json:"investment"`
	Years      []Year         `json:"cases"` // Years is parallel to Cases.

	// Occupancy and Price are what the new GPUs reach at the given prices.
	Occupancy workload.PPM  `json:"occupancy_ppm"`
	Price     workload.Rate `json:"gpu_hour_price"`
	// The gain is 0 at each of these, while the other figure stays. Nil means that no value would do.
	BreakEvenOccupancy *workload.PPM  `json:"break_even_occupancy_ppm"`
	BreakEvenPrice     *workload.Rate `json:"break_even_price"`
}

// Year is a play of the whole hall, scaled to a year.
type Year struct {
	Case      Case  `json:"case"`
	GPUMillis int64 `json:"gpu_ms"`
	WattHours int64 `json:"watt_hours"`

	Mining  workload.Money `json:"mining"` // Mining is what remains after the warm-ups.
	Jobs    workload.Money `json:"jobs"`
	Grid    workload.Money `json:"grid"`
	Energy  workload.Money `json:"energy"`
	Charges workload.Money `json:"charges"`
	Upkeep  workload.Money `json:"upkeep"`
	Net     workload.Money `json:"net"`

	Depreciation     workload.Money `json:"depreciation"`
	NetAfterHardware workload.Money `json:"net_after_hardware"`
	// Cash and Gain are Net and NetAfterHardware less those of today's hall in the same case.
	Cash workload.Money `json:"added_net"`
	Gain workload.Money `json:"gain"`
	// PaybackMillis is the time in which Cash repays the investment. Nil means never.
	PaybackMillis *int64 `json:"payback_ms"`
	Violations    int64  `json:"violations"`
}

// Runner calls a task for 0 to n-1, in any order or at once, and returns an error if any task did. A task calls
// eachHour as replay.Play does.
type Runner func(n int, task func(i int, eachHour func() error) error) error

// breakEvenPlays is how many plays search the occupancy of one share.
const breakEvenPlays = 2

// Plays returns how many plays Compare needs at most.
func (s *Study) Plays() int {
	return len(s.Shares)*len(Cases) + (len(s.Shares)-1)*breakEvenPlays
}

// Compare plays every share in every case. The first option is today's hall.
func (s *Study) Compare(run Runner) ([]Option, error) {
	options := make([]Option, len(s.Shares))
	for i, share := range s.Shares {
		servers := s.Servers(share)
		options[i] = Option{Share: share, Servers: servers, GPUs: servers * s.Server.GPUs, Investment: s.investment(servers), Years: make([]Year, len(Cases))}
	}
	err := run(len(options)*len(Cases), func(i int, eachHour func() error) (err error) {
		o, c := &options[i/len(Cases)], i%len(Cases)
		o.Years[c], err = s.play(o, s.Demand, Cases[c], eachHour)
		return err
	})
	if err != nil {
		return nil, err
	}
	today := options[0].Years
	return options, run(len(options)-1, func(i int, eachHour func() error) error {
		o := &options[i+1]
		for c := range o.Years {
			o.Years[c].compareWith(today[c], o.Investment)
		}
		return s.breakEven(o, today[0], eachHour)
	})
}

// Best returns the option with the highest gain at the given prices. Among equals, the smallest wins.
func Best(options []Option) Option {
	best := options[0]
	for _, o := range options {
		if o.Years[0].Gain > best.Years[0].Gain {
			best = o
		}
	}
	return best
}

func (s *Study) play(o *Option, demand *replay.Occupancy, c Case, eachHour func() error) (Year, error) {
	scene, err := s.scene(o.Servers, demand)
	if err != nil {
		return Year{}, err
	}
	out, err := replay.Play(c.apply(scene, s.Stress), replay.Sluice, eachHour)
	if err != nil {
		return Year{}, err
	}
	y := yearOf(out)
	y.Case = c
	y.Upkeep = workload.Money(o.Servers) * s.Server.Upkeep
	y.Net = y.Mining + y.Jobs + y.Grid - y.Energy - y.Charges - y.Upkeep
	y.Depreciation = s.OldDepreciation + s.Life.WriteOff(o.Investment, yearMillis)
	y.NetAfterHardware = y.Net - y.Depreciation
	return y, nil
}

func yearOf(out *replay.Outcome) Year {
	total := replay.Total(out.Hours)
	y := Year{WattHours: total.WattHours, Energy: total.Energy, Charges: total.Peaks, GPUMillis: -out.LostMillis, Violations: out.Broken.Sum()}
	for _, h := range out.Hours {
		y.Mining += h.FromMining - h.Risk
		y.Jobs += h.FromJobs
		y.Grid += h.FromGrid
		y.GPUMillis += h.Training
	}
	for _, amount := range []*workload.Money{&y.Mining, &y.Jobs, &y.Grid, &y.Energy, &y.Charges} {
		*amount = replay.PerYear(*amount, len(out.Hours))
	}
	for _, amount := range []*int64{&y.GPUMillis, &y.WattHours} {
		*amount = workload.MulDiv(*amount, replay.HoursAYear, int64(len(out.Hours)), workload.Down)
	}
	return y
}

func (y *Year) compareWith(today Year, investment workload.Money) {
	y.Cash = y.Net - today.Net
	y.Gain = y.NetAfterHardware - today.NetAfterHardware
	if y.Cash > 0 {
		y.PaybackMillis = new(workload.MulDiv(int64(investment), yearMillis, int64(y.Cash), workload.Up))
	}
}
