package config

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// This file checks the keys for halls of miners: ramps, clocks and the owners of machines.

const (
	maxRamp      = 1e12 // The unit is watts per minute.
	maxMegahertz = 100_000
)

func parseRamp(text string) (int64, error) {
	power, ok := strings.CutSuffix(text, "/min")
	watts, err := workload.ParseWatts(strings.TrimSpace(power))
	switch {
	case !ok || err != nil:
		return 0, bad("%q is not a power a minute: use W/min, kW/min or MW/min, such as 200kW/min", text)
	case watts <= 0 || watts > maxRamp:
		return 0, bad("%q is out of range: give more than 0, and 1000MW/min to start all at once", text)
	}
	return watts, nil
}

func parseMegahertz(text string, least int64) (int64, error) {
	number, ok := strings.CutSuffix(text, "MHz")
	n, err := strconv.ParseInt(strings.TrimSpace(number), 10, 64)
	switch {
	case !ok || err != nil:
		return 0, bad("%q is not a whole number with a unit: use MHz, such as 1500MHz", text)
	case n < least || n > maxMegahertz:
		return 0, bad("%q is out of range: use %d to %dMHz", text, least, maxMegahertz)
	}
	return n, nil
}

// ParseMAC returns a MAC address in the form that device lists use.
func ParseMAC(text string) (string, error) {
	mac, err := net.ParseMAC(text)
	if err != nil || len(mac) != 6 {
		return "", bad("%q is not a MAC such as 02:00:0a:00:03:11", text)
	}
	return mac.String(), nil
}

// machines checks each of a tenant's lists of machines.
func (v *validator) machines(d Document) {
	v.machineList("machines", d.Tenant.Machines)
	for i, step := range d.Tenant.Schedule {
		v.machineList(fmt.Sprintf("schedule[%d].machines", i), step.Machines)
	}
	if !d.Tenant.ListsMachines() {
		return
	}
	for other := range v.set.OfKind(KindTenant) {
		if other.Name < d.Name && other.Tenant.ListsMachines() {
			v.sharedMachines(d, other)
		}
	}
}

// sharedMachines reports the first day, from the terms in force on, on which two tenants name the same machines.
func (v *validator) sharedMachines(d, other Document) {
	today := DateOf(v.set.instant(), v.set.Zone())
	days := slices.Concat([]Date{today}, d.StepDays(), other.StepDays())
	slices.Sort(days)
	known := len(v.issues)
	for _, day := range slices.Compact(days) {
		if day < today || len(v.issues) > known {
			continue
		}
		when := ""
		if day > today {
			when = ", from " + string(day) + " on"
		}
		theirs := other.Tenant.On(day).Machines
		for i, m := range d.Tenant.On(day).Machines {
			if slices.ContainsFunc(theirs, m.same) {
				v.bad(fmt.Sprintf("%s[%d]", d.Tenant.MachinesPath(day), i), "names machines that tenant %q has, too%s", other.Name, when)
			}
		}
	}
}

func (v *validator) machineList(key string, list []Machines) {
	for i, m := range list {
		at := fmt.Sprintf("%s[%d]", key, i)
		switch {
		case m.Hall != "" && m.Site == "":
			v.bad(at+".hall", "needs the site that the hall is in")
		case m.Rack != "" && m.Hall == "":
			v.bad(at+".rack", "needs the hall that the rack is in")
		case m.Site == "" && m.Node == "" && len(m.MACs) == 0:
			v.bad(at, "names no machine: give a site, a node or macs")
		case v.refers(at+".site", KindSite, string(m.Site)) && m.Hall != "":
			if site := v.set.Site(m.Site); site != nil && site.Hall(m.Hall) == nil {
				v.bad(at+".hall", "site %q has no hall named %q", m.Site, m.Hall)
			}
		}
	}
}

// same reports whether two entries name one place, or one MAC.
func (m Machines) same(o Machines) bool {
	if len(m.MACs)+len(o.MACs) > 0 {
		return slices.ContainsFunc(m.MACs, func(mac string) bool { return slices.Contains(o.MACs, mac) })
	}
	return m.Site == o.Site && m.Hall == o.Hall && m.Rack == o.Rack && m.Node == o.Node
}

// poolScope checks that a pool's scope holds devices, and that its share fits beside the others.
func (v *validator) poolScope(d Document) {
	p := d.Pool
	checkScope("scope", p.Scope, v.bad)
	v.scope(p.Scope)
	v.poolPassword(p)
	if p.Scope != nil && p.Scope.Tenant != "" {
		if t := v.set.written(Key{KindTenant, string(p.Scope.Tenant)}).Tenant; t != nil && !t.ListsMachines() {
			v.bad("scope.tenant", "tenant %q has no machines: list them under machines in its document", p.Scope.Tenant)
		}
	}
	var sum workload.PPM
	for other := range v.set.OfKind(KindPool) {
		if o := other.Pool; o != nil && o.Coin == p.Coin && (o.Scope == p.Scope || (o.Scope != nil && p.Scope != nil && *o.Scope == *p.Scope)) {
			sum += o.Share
		}
	}
	if p.Share > 0 && sum > workload.One {
		v.bad("share", "the shares of the pools for %s in this scope add up to %s %%", p.Coin, workload.Decimal(int64(sum)*100, 1))
	}
}
