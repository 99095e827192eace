package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/device/netminer"
	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload"
)

// probed is the answer about one device: what it said, and what the agent
// would make of it.
type probed struct {
	Address string             `json:"address,omitempty"`
	File    string             `json:"file,omitempty"`
	Found   *netminer.Identity `json:"found,omitempty"`
	Device  *workload.Device   `json:"device,omitempty"`
	Sample  *workload.Sample   `json:"sample,omitempty"`
	Report  *netminer.Report   `json:"report,omitempty"`
	Control bool               `json:"control"` // Sluice can steer this family
	Error   string             `json:"error,omitempty"`
	// Unused is what of its replies nobody here knows, as newer firmware tells more.
	Unused []netminer.Unused `json:"unused,omitempty"`

	silent bool // it was named, and nothing answers
}

// minerFlags are how miners are reached.
type minerFlags struct{ ports, logins string }

func (m *minerFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&m.ports, "miner-ports", "", "ports of the cgminer API, HTTP, HTTPS and btminer API 3; default 4028,80,443,4433")
	f.StringVar(&m.logins, "miner-logins", "", "file of lines \"FAMILY|ADDRESS|RANGE USER PASSWORD\"; without it miners are only read")
}

func (m *minerFlags) parse() (netminer.Ports, netminer.Logins, error) {
	ports, err := netminer.ParsePorts(m.ports)
	if err != nil || m.logins == "" {
		return ports, nil, err
	}
	info, err := os.Stat(m.logins)
	if err != nil {
		return ports, nil, workload.Errorf(workload.Invalid, "logins: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return ports, nil, workload.Errorf(workload.Denied, "%s can be read by others", m.logins).Hint("chmod 600 %s", m.logins)
	}
	text, err := os.ReadFile(m.logins)
	if err != nil {
		return ports, nil, workload.Errorf(workload.Invalid, "logins: %w", err)
	}
	logins, err := netminer.ParseLogins(string(text))
	if err != nil {
		return ports, nil, workload.Errorf(workload.Invalid, "%s: %w", m.logins, err)
	}
	return ports, logins, nil
}

// probeFlags are what is asked of miners.
type probeFlags struct {
	minerFlags
	replay      []string
	one, models bool
}

func (p *probeFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&p.replay, "replay", nil, "recorded reply to read instead, - for standard input; repeat for more")
	f.BoolVar(&p.one, "one", false, "all recorded replies are of one device")
	f.BoolVar(&p.models, "models", false, "list the families of miners, with their readings and controls")
	p.minerFlags.add(cmd)
}

func (a *app) probeMiners(ctx context.Context, args []string, p probeFlags) error {
	switch {
	case p.models:
		return a.showAbilities()
	case len(p.replay) > 0 && len(args) > 0:
		return usagef("give addresses or --replay, not both")
	case len(p.replay) > 0:
		return a.showProbed(a.probeFiles(p.replay, p.one))
	case len(args) == 0:
		return usagef("nothing to probe").Hint("give an address, a CIDR range or --replay FILE")
	}
	ports, logins, err := p.parse()
	if err != nil {
		return err
	}
	list, err := probeAddresses(ctx, args, ports, logins)
	if err != nil {
		return err
	}
	return a.showProbed(list)
}

func (a *app) readRecording(file string) ([]byte, error) {
	if file == "-" {
		return io.ReadAll(io.LimitReader(a.in, lenient.MaxBytes+1))
	}
	return os.ReadFile(file)
}

func (a *app) probeFiles(files []string, one bool) []probed {
	var list []probed
	var bodies [][]byte
	for _, file := range files {
		body, err := a.readRecording(file)
		if err != nil {
			list = append(list, probed{File: file, Error: err.Error()})
			continue
		}
		if bodies = append(bodies, body); !one {
			list = append(list, probedReport(probed{File: file}, "", body))
		}
	}
	if one && len(bodies) > 0 {
		list = append(list, probedReport(probed{File: strings.Join(files, " ")}, "", bodies...))
	}
	return list
}

func probedReport(p probed, address string, bodies ...[]byte) probed {
	r, unused, err := netminer.Examine(bodies...)
	if err != nil {
		p.Error = err.Error()
		return p
	}
	p.Unused = unused
	return p.tell(r, address, 0)
}

func (p probed) tell(r netminer.Report, address string, at workload.Instant) probed {
	device, sample := r.Device(address), r.Sample(at)
	p.Report, p.Device, p.Sample, p.Control = &r, &device, &sample, r.Family.Controllable()
	return p
}

func probeAddresses(ctx context.Context, args []string, ports netminer.Ports, logins netminer.Logins) ([]probed, error) {
	named, err := readMiners(args)
	if err != nil {
		return nil, err
	}
	found, err := named.scan(ctx, ports)
	if err != nil {
		return nil, err
	}
	silent := 0
	list := make([]probed, len(found))
	for i, f := range found {
		list[i] = probed{Address: f.Addr.String()}
		if f.Err != nil {
			if list[i].Error, list[i].silent = f.Err.Error(), workload.KindOf(f.Err) == workload.Unavailable; list[i].silent {
				silent++
			}
			continue
		}
		list[i].Found = &f.Identity
		r, unused, err := netminer.NewMiner(f.Addr.String(), ports, f.Identity, logins.For(f.Addr, f.Family)).Examine(ctx)
		if err != nil {
			list[i].Error = err.Error()
			continue
		}
		list[i].Unused = unused
		list[i] = list[i].tell(r, f.Addr.String(), workload.Instant(time.Now().UnixMilli()))
	}
	if len(list) == silent {
		return nil, workload.Errorf(workload.NotFound, "nothing answers at %s", strings.Join(args, ", "))
	}
	return list, nil
}

func (a *app) showProbed(list []probed) error {
	var err error
	if !a.forPeople() {
		err = showRecords(a, list, len(list) == 1, probedColumns)
	} else {
		err = a.probedTable(list)
	}
	silent := 0
	for _, p := range list {
		if p.silent {
			silent++
		}
		if err == nil && p.Error != "" && len(list) == 1 {
			return workload.Errorf(workload.Invalid, "%s: %s", first(p.Address, p.File), p.Error)
		}
	}
	if err == nil && silent > 0 {
		return workload.Errorf(workload.Unavailable, "%d of %d addresses do not answer", silent, len(list))
	}
	return err
}

func (a *app) probedTable(list []probed) error {
	w := tabwriter.NewWriter(a.out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "WHERE\tFAMILY\tMODEL\tFIRMWARE\tSTATE\tHASHRATE\tWATTS\tTEMP\tERRORS\tCONTROL")
	for _, p := range list {
		where := first(p.Address, p.File)
		if p.Report == nil {
			fmt.Fprintf(w, "%s\t%s\n", where, p.Error)
			continue
		}
		r := p.Report
		hash, watts, temp, control := "-", "-", "-", "no"
		if r.Hashrate != nil {
			if hash = workload.FormatHashrate(r.Hashrate.Milli); strings.Contains(r.Hashrate.Unit, "Sol") {
				hash = strings.Replace(hash, "H/s", "Sol/s", 1)
			}
		}
		if r.Power != nil {
			watts = fmt.Sprint(r.Power.Watts)
			if r.Power.Estimated {
				watts = "~" + watts
			}
		}
		if t, ok := r.Hottest(); ok {
			temp = fmt.Sprintf("%d.%d", t/1000, t%1000/100)
		}
		if p.Control {
			control = "yes"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%d\t%s\n", where, r.Family, first(r.Model, "-"), strings.TrimSpace(r.Firmware+" "+r.Version), first(string(r.State), "-"), hash, watts, temp, len(r.Errors), control)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	for _, p := range list {
		if p.Report == nil {
			continue
		}
		for _, x := range p.Report.Warnings {
			fmt.Fprintf(a.err, "%s: %s %s: %s\n", first(p.Address, p.File), x.Field, x.Value, x.Reason)
		}
	}
	return a.unusedTable(list)
}

// unusedTable lists what was not used of the replies, once for all that tell it: what an
// operator sends who has newer firmware than Sluice knows.
func (a *app) unusedTable(list []probed) error {
	type told struct {
		netminer.Unused
		where  string
		others int
	}
	var all []told
	at := map[string]int{}
	for _, p := range list {
		for _, u := range p.Unused {
			where := string(p.Report.Family) + " " + u.Key
			if i, known := at[where]; known {
				all[i].others++
				continue
			}
			at[where] = len(all)
			all = append(all, told{u, first(p.Address, p.File), 0})
		}
	}
	if len(all) == 0 {
		return nil
	}
	fmt.Fprintln(a.out)
	w := tabwriter.NewWriter(a.out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "NOT USED\tVALUE\tWHERE")
	for _, t := range all {
		key, where := t.Key, t.where
		if t.More > 0 {
			key += fmt.Sprintf(" (and %d alike)", t.More)
		}
		if t.others > 0 {
			where += fmt.Sprintf(" and %d more", t.others)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", key, t.Value, where)
	}
	return w.Flush()
}

// encode writes a list as JSON or in what JSON turns into; a lone answer
// without the list around it.
func (a *app) encode(list any, lone bool) error {
	raw, err := json.Marshal(list)
	if err != nil {
		return err
	}
	if lone {
		raw = raw[1 : len(raw)-1]
	}
	return a.showJSON(raw)
}

func (a *app) showAbilities() error {
	if !a.forPeople() {
		return showRecords(a, netminer.Abilities(), false, abilityColumns)
	}
	w := tabwriter.NewWriter(a.out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "FAMILY\tMAKE\tFIRMWARE\tREAD\tSLEEP\tPOWER\tPOOLS\tBY HAND\tLOGIN")
	dash := func(s string) string { return first(s, "-") }
	for _, x := range netminer.Abilities() {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", x.Family, x.Make, x.Firmware, x.Read, dash(x.Sleep), dash(x.Power), dash(x.Pools), dash(x.Actions), dash(x.Login))
	}
	return w.Flush()
}
