package change

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// kindsWithoutSettings never change what is set on a device. A curtailment is one of them, and must not wait for a pass over the fleet.
var kindsWithoutSettings = []config.Kind{config.KindOverride, config.KindTarget, config.KindTariff, config.KindFeed, config.KindCalendar}

// retuning is a change of settings that some customers' machines share.
type retuning struct {
	model workload.ModelName
	// from is the day on which a contract begins. It is empty for a change that holds at once.
	from config.Date
	// before and after describe the settings. They are empty if Sluice sets nothing.
	before, after string
	// byMode says that the settings come from the profile's modes, and not from its tuning.
	byMode bool
}

// TuningNotes names the customers whose machines get other settings by the change, now or when a contract begins. It
// leaves out the tenants that the caller may not see.
func (c Change) TuningNotes(v *state.View, caller identity.Caller) (notes []string) {
	mayTune := func(d config.Change) bool { return !slices.Contains(kindsWithoutSettings, d.Key.Kind) }
	if !c.After.HasContracts() || !slices.ContainsFunc(c.Diff, mayTune) {
		return nil
	}
	counts := map[retuning]map[workload.TenantName]int{}
	counted := map[workload.DeviceID]workload.TenantName{}
	for _, day := range append([]config.Date{""}, c.handoverDays(v)...) {
		before, after := c.newTunedFleet(v, v.Policy, day), c.newTunedFleet(v, c.After, day)
		for id, d := range after.view.Devices.Refs() { // The order does not matter for counts.
			owner := d.Owner()
			if owner == "" || counted[id] == owner || !caller.Sees(owner) {
				continue
			}
			r, changes := compareTuning(before, after, d)
			if !changes {
				continue
			}
			r.from = day
			if counts[r] == nil {
				counts[r] = map[workload.TenantName]int{}
			}
			counts[r][owner]++
			counted[id] = owner
		}
	}
	for r, byOwner := range counts {
		notes = append(notes, r.note(byOwner, v.TunesHosted()))
	}
	slices.Sort(notes)
	return notes
}

// handoverDays lists, in order, the coming days on which a contract changes a tenant's machines.
func (c Change) handoverDays(v *state.View) (days []config.Date) {
	today := config.DateOf(v.At, c.After.Zone())
	for _, policy := range []*config.Set{v.Policy, c.After} {
		for d := range policy.OfKind(config.KindTenant) {
			for _, step := range d.Tenant.Schedule {
				if step.SetsMachines() && step.From > today {
					days = append(days, step.From)
				}
			}
		}
	}
	slices.Sort(days)
	return slices.Compact(days)
}

// tunedFleet is the fleet under one policy, with the owners of one day.
type tunedFleet struct {
	view  *state.View
	rater *state.Rater
}

// newTunedFleet takes the present owners if day is empty.
func (c Change) newTunedFleet(v *state.View, policy *config.Set, day config.Date) tunedFleet {
	at := v.At
	if day != "" {
		at, _ = day.Begins(c.After.Zone()) // The policy is valid, and so are its dates.
	}
	view := v.WithOwnersAt(policy, at)
	return tunedFleet{view, view.Rater(policy)}
}

// compareTuning reports how the settings of a customer's machine change. A new owner has agreed to none, so all are new to it.
func compareTuning(before, after tunedFleet, d *state.Device) (retuning, bool) {
	var was map[string]nodeplan.Tuning
	if former := before.view.Devices.Ref(d.ID); former.Owner() == d.Owner() {
		was = nodeplan.HostedTuning(before.rater.Rate(former))
	}
	rating := after.rater.Rate(d)
	will := nodeplan.HostedTuning(rating)
	if maps.Equal(was, will) {
		return retuning{}, false
	}
	tunesIt := func(mode config.Mode) bool { return will[mode.Algorithm] != nodeplan.Tuning{} }
	byMode := rating.Profile != nil && slices.ContainsFunc(rating.Profile.Modes, tunesIt)
	return retuning{model: d.Model, before: describeTunings(was), after: describeTunings(will), byMode: byMode}, true
}

func (r retuning) note(byOwner map[workload.TenantName]int, tunesHosted bool) string {
	var owners []string
	for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
		owners = append(owners, display.Count(byOwner[owner], "machine")+" of "+string(owner))
	}
	machines := strings.Join(owners, ", ")
	if r.from != "" {
		machines += ", from " + string(r.from)
	}
	profile := config.Key{Kind: config.KindDeviceProfile, Name: string(r.model)}
	if r.after == "" {
		return fmt.Sprintf("%s no longer sets %s on customers' machines: %s", profile, r.before, machines)
	}
	advice := "remove the entries of tuning that name them"
	switch {
	case r.byMode:
		advice = "put a mode without these settings first, as they run only the first mode"
	case tunesHosted:
		advice = "name one of your own devices in each entry of tuning, as in tuning[device=ID]"
	}
	return fmt.Sprintf("%s sets %s on customers' machines: %s; to leave them out, %s", profile, r.after, machines, advice)
}

// describeTunings names the algorithms only where their settings differ.
func describeTunings(byAlgorithm map[string]nodeplan.Tuning) string {
	var plain, named []string
	for _, algorithm := range slices.Sorted(maps.Keys(byAlgorithm)) {
		text := describeTuning(byAlgorithm[algorithm])
		plain = append(plain, text)
		named = append(named, text+" for "+algorithm)
	}
	if len(slices.Compact(plain)) == 1 {
		return plain[0]
	}
	return strings.Join(named, " and ")
}

// describeTuning writes settings with the keys of a profile.
func describeTuning(t nodeplan.Tuning) string {
	var settings []string
	add := func(key string, value int64, unit string) {
		if value != 0 {
			settings = append(settings, fmt.Sprintf("%s %d%s", key, value, unit))
		}
	}
	add("powerCap", t.PowerCap, "W")
	add("core", t.Clocks.Core, "MHz")
	add("memory", t.Clocks.Memory, "MHz")
	add("coreOffset", t.Clocks.CoreOffset, "MHz")
	add("memoryOffset", t.Clocks.MemoryOffset, "MHz")
	add("fan", int64(t.Fan), "%")
	return strings.Join(settings, ", ")
}
