package leader

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// asicTTL is how long the reading of an ASIC stays fresh once the machine no longer confirms
	// it. A weak machine gets its next try sooner; see retries.
	asicTTL = 6 * time.Hour
	// modelTTL is the same for a model with typed figures, and learnedTTL for one that has
	// to repeat its trial.
	modelTTL   = 24 * time.Hour
	learnedTTL = 7 * 24 * time.Hour
	// failedTTL is the wait before a trial without result is repeated.
	failedTTL = 6 * time.Hour
	// trialRounds is the number of rounds of samples after which a trial has no result.
	trialRounds = 30
	// idleUtilisation is the highest utilisation of a GPU at rest.
	idleUtilisation workload.PPM = 50_000
)

// Readings turns samples into the figures by which the decision values devices. It measures each
// device, each model and the warm-ups. The zero value is ready.
type Readings struct {
	roster  state.Roster
	devices map[workload.DeviceID]*watch
	series  map[subject]*series
	warmups warmups
	retries retries
}

// owner is a model or a device.
type owner struct {
	model  workload.ModelName
	device workload.DeviceID
}

// subject identifies what one reading measures.
type subject struct {
	owner
	setting market.Setting
	release string
}

type series struct {
	steady
	confirmed workload.Instant // It is the real time of the newest sample.
	onTrial   int              // It counts the rounds of a trial without result.
}

// watch remembers what a device is being measured for, which takes some work to find.
type watch struct {
	watchInputs
	subjects []subject
	tuned    workload.Instant // A GPU has finished its warm-up then.
	trial    bool             // trial says that the GPU is on trial.
	recent   []figures        // recent holds the last samples of the trial.
	expected int64            // It is the hashrate of the mode.
	warm     bool             // The previous sample already showed the device at this use.
	asic     *asicStart       // It is nil unless an ASIC mines by an order.
	shown    market.Reading   // It holds the figures of the newest sample.
	collapse *gpuCollapse     // It is nil unless a GPU mines outside a trial.
}

// watchInputs are the inputs of a watch. A change in them rebuilds it.
type watchInputs struct {
	since    workload.Instant
	edition  state.Edition
	work     state.Work
	intent   state.Intent
	released uint64
	version  string
}

// Observe takes a round of samples, and returns the commands that add, change and remove readings.
func (r *Readings) Observe(v *state.View, now Now, sample Sampler) []state.Command {
	if !v.Has(state.FeatureReadings) {
		return nil
	}
	if r.series == nil {
		r.devices, r.series = map[workload.DeviceID]*watch{}, map[subject]*series{}
	}
	r.roster.Update(v)
	lists := readingLists{view: v, changed: map[owner]market.Readings{}}
	samples := r.collect(v, now, sample)
	r.addAbsentCards(v, samples)
	r.restartSwitched(now.Real)
	for _, s := range slices.SortedFunc(maps.Keys(samples), compareSubjects) {
		if reading, ok := r.update(s, samples[s], lists.of(s.owner), now.Real); ok {
			if p := r.devices[s.device]; p != nil && p.asic != nil && v.Has(state.FeatureRetries) {
				reading.Boards = p.asic.boards
			}
			if p := r.devices[s.device]; p != nil {
				reading.Rated = p.shown.Rated
			}
			lists.changed[s.owner] = lists.of(s.owner).With(reading)
		}
	}
	if v.Has(state.FeatureOwnDraws) {
		r.followModes(lists, now.Real)
	}
	r.finishTrials(lists, now.Real)
	r.expire(lists, now.Real)
	r.retries.observe(lists, r.roster.Devices, now.Real, sample)
	commands := lists.commands()
	if warmups := r.warmups.observe(v, r.roster.Devices, now, sample); len(warmups) > 0 {
		commands = append(commands, state.Command{Actor: "scheduler", Readings: &state.ReadingsChanged{Warmups: warmups}})
	}
	return commands
}

// finishTrials gives each GPU its own reading when its model's trial ends. The GPU may never run that option again.
func (r *Readings) finishTrials(lists readingLists, now workload.Instant) {
	for id, p := range r.devices { // Each device stands alone, so the order does not matter.
		if len(p.recent) == 0 || lists.view.Devices.Ref(id) == nil {
			continue
		}
		model, card := p.subjects[0], owner{device: id}
		if lists.of(model.owner).Index(model.setting, model.release) < 0 {
			continue
		}
		level := meanOf(p.recent)
		lists.changed[card] = lists.of(card).With(market.Reading{Setting: model.setting, Release: model.release,
			Hashrate: level.hashrate, Watts: workload.BoardWatts(level.watts), At: now})
		delete(r.devices, id) // The next watch measures the card too.
	}
}

// addAbsentCards adds the readings of the GPUs that now do something else to their model's samples. Otherwise the
// model would take on the figures of its best cards, which mine longest.
func (r *Readings) addAbsentCards(v *state.View, samples map[subject][]figures) {
	for _, d := range r.roster.Devices {
		id := d.ID
		if d.Kind != workload.GPU {
			continue
		}
		for _, reading := range d.Readings {
			model := subject{owner{model: d.Model}, reading.Setting, reading.Release}
			card := subject{owner{device: id}, reading.Setting, reading.Release}
			if len(samples[model]) > 0 && len(samples[card]) == 0 && v.Readings[d.Model].Index(model.setting, model.release) >= 0 {
				samples[model] = append(samples[model], figures{reading.Hashrate, int64(reading.Watts)})
			}
		}
	}
}

// collect sorts the samples by subject. A GPU on trial counts even if it shows no figures.
func (r *Readings) collect(v *state.View, now Now, sample Sampler) map[subject][]figures {
	out, values := map[subject][]figures{}, newValuer(v, now.Market)
	for _, d := range r.roster.Devices {
		id := d.ID
		if !measurable(d, now.Market) {
			delete(r.devices, id)
			continue
		}
		p, s := r.watchOf(v, d), freshSample(sample, id)
		if !v.Has(state.FeatureOwnDraws) {
			s.Rated = 0
		}
		shown, ok := p.figures(d, s)
		p.shown = market.ReadingOf(&s)
		if !ok && s.Hashrate > 0 {
			p.shown.Hashrate = unknown
		}
		usable := ok && p.warm
		p.warm = ok
		if now.Market < p.tuned { // A miner that tunes shows a rate that is steady, but too low.
			continue
		}
		if p.asic != nil && !p.asic.settled(values, d, s, r.retries.tries(id)) {
			r.restartSeries(p.subjects[0]) // No reading may span a restart.
			continue
		}
		if usable && p.collapse != nil && !p.collapse.settled(shown.hashrate, now.Market) {
			continue
		}
		if usable && p.trial && v.Has(state.FeatureCardReadings) {
			p.recent = append(p.recent[max(len(p.recent)+1-steadyWindow, 0):], shown)
		}
		for _, subject := range p.subjects {
			switch {
			case usable && subject.isASICModel() && v.Has(state.FeatureRetries):
				out[subject] = append(out[subject], p.asic.withAllBoards(shown))
			case usable:
				out[subject] = append(out[subject], shown)
			case p.intent == state.IntentTrial && d.Kind == workload.GPU && !s.NoPool:
				out[subject] = slices.Grow(out[subject], 1)
			}
		}
	}
	return out
}

func (r *Readings) watchOf(v *state.View, d *state.Device) *watch {
	now := watchInputs{d.Since, v.Edition(), d.Work, d.Intent(), d.Released, d.Version}
	old := r.devices[d.ID]
	if old != nil && old.watchInputs == now {
		return old
	}
	p := &watch{watchInputs: now, warm: old != nil && old.since == d.Since && old.warm}
	r.devices[d.ID] = p
	rating := v.Rate(v.Policy, d)
	model, device := owner{model: d.Model}, owner{device: d.ID}
	_, part := workload.PartOf(d.Model)
	switch {
	case part:
	case rating.Unmanaged(), d.Watched():
		// The setting is its own, as these figures serve caps alone: the machine may be starting.
		p.subjects = []subject{{owner: device, setting: market.AsFound(d.Algorithm)}}
	case d.Use.Kind == workload.Parked:
		p.subjects = []subject{{owner: model}}
	case d.Use.Kind == workload.Mining:
		o, ok := rating.Option()
		if !ok {
			break
		}
		p.expected = o.Mode.Hashrate
		sameRun := old != nil && old.since == d.Since && old.released == d.Released
		if d.Kind == workload.GPU {
			p.tuned, p.trial = d.Since.Add(rating.Warmup(o.Coin, o.Miner)), o.Trial
			if sameRun && old.collapse != nil {
				p.collapse = old.collapse
			} else if !o.Trial {
				p.collapse = &gpuCollapse{}
			}
		} else {
			p.asic = &asicStart{began: d.Since, changed: d.Since}
			if sameRun && old.asic != nil {
				p.asic = old.asic
			}
			p.asic.option, p.asic.warmup = o, rating.Warmup(o.Coin, o.Miner)
		}
		setting, release := rating.SettingOf(o)
		if setting.Card {
			p.subjects = []subject{{device, setting, release}}
			break
		}
		if d.Kind == workload.ASIC || (v.Has(state.FeatureCardReadings) && !o.Trial) {
			p.subjects = append(p.subjects, subject{device, setting, release})
		}
		if d.Kind == workload.GPU || o.Learned {
			p.subjects = append(p.subjects, subject{model, setting, release})
		}
	}
	return p
}

// figures returns what a sample shows, if the device does what the watch is for.
func (p *watch) figures(d *state.Device, s workload.Sample) (figures, bool) {
	if len(p.subjects) == 0 || d.Foreign != "" {
		return figures{}, false
	}
	if p.subjects[0].setting != (market.Setting{}) {
		hashes := s.Hashrate > 0 && !s.NoPool && market.Plausible(s.Hashrate, p.expected)
		return figures{s.Hashrate, int64(max(s.Watts, 0))}, hashes
	}
	rests := s.Hashrate == 0
	if d.Kind == workload.GPU { // A card with MIG instances has no utilisation, and draws for them.
		rests = s.Utilisation >= 0 && s.Utilisation <= idleUtilisation
	}
	return figures{watts: int64(s.Watts)}, rests && s.Watts > 0
}

// update adds a round's samples to a subject's series. It returns a reading if one is due.
func (r *Readings) update(s subject, samples []figures, list market.Readings, now workload.Instant) (market.Reading, bool) {
	if old := r.series[s]; old == nil || now.Sub(old.confirmed) > trialRounds*DrawsEvery {
		r.series[s] = &series{}
	}
	series := r.series[s]
	series.confirmed = now
	reading := market.Reading{Setting: s.setting, Release: s.release, At: now}
	var level figures
	i := list.Index(s.setting, s.release)
	if i >= 0 {
		level = figures{list[i].Hashrate, int64(list[i].Watts)}
	}
	if len(samples) > 0 {
		p := r.devices[s.device]
		outdated := p != nil && p.asic != nil && p.asic.mode.outdated
		next, changed := series.add(typical(samples), level, i >= 0 && !outdated)
		if changed && outdated {
			p.asic.mode.outdated = false
		}
		if !changed && i < 0 && s.setting.Miner != "" { // A GPU's samples begin after its warm-up.
			next, changed = series.agreed()
		}
		if changed {
			reading.Hashrate, reading.Watts = next.hashrate, workload.BoardWatts(next.watts)
			series.onTrial = 0
			// Weak machines must not lower the figure that serves as their model's profile.
			return reading, !s.isASICModel() || next.hashrate >= level.hashrate || level.watts == 0
		}
	}
	if i >= 0 || s.setting.Miner == "" || (s.device != "" && !s.setting.Card) {
		return reading, false
	}
	series.onTrial++
	return reading, series.onTrial >= trialRounds
}

// restartSeries forgets a subject's samples. The time of the last one stays, so that its reading does not expire early.
func (r *Readings) restartSeries(s subject) {
	if old := r.series[s]; old != nil {
		*old = series{confirmed: old.confirmed}
	}
}

func (s subject) isASICModel() bool {
	return s.model != "" && s.setting.Algorithm != "" && s.setting.Miner == ""
}

// typical sums up the devices of a model. One odd miner cannot move the median rate, and the
// mean draw adds up right under a cap.
func typical(samples []figures) figures {
	slices.SortFunc(samples, func(a, b figures) int { return cmp.Compare(a.hashrate, b.hashrate) })
	return figures{samples[len(samples)/2].hashrate, meanOf(samples).watts}
}

// expire removes the readings that no sample has confirmed for their time.
func (r *Readings) expire(lists readingLists, now workload.Instant) {
	check := func(o owner) {
		stale := func(reading market.Reading) bool {
			s := subject{o, reading.Setting, reading.Release}
			confirmed := reading.At
			if series := r.series[s]; series != nil {
				confirmed = max(confirmed, series.confirmed)
			}
			return now.Sub(confirmed) > ttlOf(lists.view, s, reading)
		}
		if list := lists.of(o); slices.ContainsFunc(list, stale) {
			lists.changed[o] = slices.DeleteFunc(slices.Clone(list), stale)
		}
	}
	// Each owner and each series stands alone, so the order does not matter.
	for model := range lists.view.Readings {
		check(owner{model: model})
	}
	for _, d := range r.roster.Devices {
		if len(d.Readings) > 0 {
			check(owner{device: d.ID})
		}
	}
	maps.DeleteFunc(r.series, func(_ subject, s *series) bool { return now.Sub(s.confirmed) > learnedTTL })
}

func ttlOf(v *state.View, s subject, reading market.Reading) time.Duration {
	if s.device != "" {
		d := v.Devices.Ref(s.device)
		if d.Kind == workload.ASIC && v.Has(state.FeatureOwnDraws) && (reading.Rated != 0 || v.Policy.Profile(d.Model) == nil) {
			return learnedTTL // Without the reading it would count at full power, and might no longer fit its cap.
		}
		if d.Kind == workload.ASIC {
			return asicTTL
		}
		s.model = d.Model
	}
	if s.setting.Miner != "" && reading.Hashrate == 0 {
		return failedTTL
	}
	if profile := v.Policy.Profile(s.model); profile != nil && !profile.Measure {
		return modelTTL
	}
	return learnedTTL
}

// readingLists are the lists of a view with one round's changes.
type readingLists struct {
	view    *state.View
	changed map[owner]market.Readings
}

func (l readingLists) of(o owner) market.Readings {
	if list, ok := l.changed[o]; ok {
		return list
	}
	if o.device != "" {
		return l.view.Devices.Ref(o.device).Readings
	}
	return l.view.Readings[o.model]
}

func (l readingLists) commands() []state.Command {
	var lists []state.ReadingList
	for _, o := range slices.SortedFunc(maps.Keys(l.changed), compareOwners) {
		lists = append(lists, state.ReadingList{Model: o.model, Device: o.device, Readings: l.changed[o]})
	}
	var commands []state.Command
	for some := range slices.Chunk(lists, maxEntries/5) {
		commands = append(commands, state.Command{Actor: "scheduler", Readings: &state.ReadingsChanged{Lists: some}})
	}
	return commands
}

func compareOwners(a, b owner) int {
	return cmp.Or(cmp.Compare(a.model, b.model), cmp.Compare(a.device, b.device))
}

// compareSubjects orders subjects far enough that the lists come out the same for the same samples.
func compareSubjects(a, b subject) int {
	return cmp.Or(compareOwners(a.owner, b.owner), cmp.Compare(a.setting.Algorithm, b.setting.Algorithm), cmp.Compare(a.setting.Miner, b.setting.Miner),
		cmp.Compare(a.setting.PowerCap, b.setting.PowerCap), cmp.Compare(a.release, b.release))
}
