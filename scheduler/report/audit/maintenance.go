package audit

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func describeMaintenance(s *state.State, c state.Command) func(state.Result) []Entry {
	var entries []Entry
	switch {
	case c.Drain != nil:
		fields := []Field{{"update", "", strconv.FormatBool(c.Drain.Update)}, {"reboot", "", strconv.FormatBool(c.Drain.Reboot)}}
		if c.Drain.Force {
			fields = append(fields, Field{"force", "", "true"})
		}
		if c.Drain.Within != nil {
			fields = append(fields, Field{"within", "", workload.FormatSpan(*c.Drain.Within)})
		}
		for _, id := range c.Drain.Nodes {
			entries = append(entries, newEntry("drained", "node", string(id), c.Drain.Reason, fields...)...)
		}
	case c.Resume != nil:
		for _, id := range c.Resume.Nodes {
			entries = append(entries, newEntry("resumed", "node", string(id), c.Resume.Reason)...)
		}
	case c.Serviced != nil:
		entries = newEntry("maintained", "node", string(c.Serviced.Node), c.Serviced.Text, Field{"step", "", string(c.Serviced.Step)})
	case c.Adopt != nil:
		for _, id := range c.Adopt.Devices {
			if d := s.Devices.At(id); d.AwaitsAdoption() {
				entries = append(entries, newEntry("adopted", "device", string(id), "", Field{"accounts", accountsOf(d.Payees), ""})...)
			}
		}
	case c.Board != nil:
		mac := Field{"mac", s.Devices.At(c.Board.Device).Seat.MAC, c.Board.MAC}
		entries = newEntry("replaced the board of", "device", string(c.Board.Device), c.Board.Because, mac)
	default:
		for _, id := range c.Forget.Devices {
			entries = append(entries, newEntry("forgotten", "device", string(id), c.Forget.Because, Field{"uuid", s.Devices.At(id).UUID, ""})...)
		}
	}
	return fixedEntries(entries)
}

func accountsOf(p *state.Payees) string {
	var accounts []string
	for _, slot := range p.Slots {
		accounts = append(accounts, slot.Account)
	}
	return strings.Join(slices.Compact(accounts), ", ")
}
