package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// MaxDevices bounds a fleet.
const MaxDevices = 100_000

// nodeSize is how many devices share a node where a row names none.
const nodeSize = 8

// sums are what spreadsheets call a row that adds the others up.
var sums = []string{"total", "totals", "subtotal", "grand total", "sum"}

// fleet is nodes, and what the file says of their models.
type fleet struct {
	nodes []state.NodeRegistered
	rated map[workload.ModelName]rating
}

// fleetOf reads a row as one device, as sluice gpu list writes it, or as so many of a model.
func fleetOf(t *table) (fleet, error) {
	f := fleet{rated: map[workload.ModelName]rating{}}
	model, count, node := t.column("model"), t.column("count", "devices", "gpus", "gpu"), t.column("node", "sn")
	at, all, read := map[string]int{}, int64(0), map[workload.ModelName][]rating{}
	for row := range t.rows {
		n, err := int64(1), error(nil)
		if count >= 0 {
			if n, err = t.whole(row, count, MaxDevices); err != nil {
				return f, err
			}
		}
		if all += n; all > MaxDevices {
			return f, workload.Errorf(workload.Invalid, "%s:%d: the fleet has more than %d devices", t.name, t.lines[row], MaxDevices).Hint("replay one site at a time")
		}
		if n == 0 {
			continue
		}
		d := workload.Device{Model: workload.ModelName(t.text(row, model)), Driver: "sim", Sim: true, Health: workload.Healthy}
		if d.Model == "" {
			return f, t.bad(row, model, "the name of a model")
		}
		if slices.Contains(sums, strings.ToLower(strings.TrimSuffix(string(d.Model), ":"))) {
			return f, t.bad(row, model, "a model: it would count the fleet twice").Hint("delete the row of sums")
		}
		r, err := t.rating(row, d.Model)
		if err != nil {
			return f, err
		}
		if old := f.rated[d.Model]; old.watts == 0 {
			f.rated[d.Model] = r
		}
		if seen, mines := t.reading(row); mines && r.kind == workload.ASIC {
			read[d.Model] = append(read[d.Model], seen)
		}
		d.Kind = r.kind
		if t.text(row, t.column("memory_bytes")) != "" {
			if d.Memory, err = t.whole(row, t.column("memory_bytes"), 1<<50); err != nil {
				return f, err
			}
		}
		where := state.NodeRegistered{Sim: true, Paces: true, Site: workload.SiteName(t.text(row, t.column("site"))),
			Hall: workload.HallName(t.text(row, t.column("hall"))), Rack: workload.RackName(t.text(row, t.column("rack")))}
		if where.Site != "" && !workload.ValidName(string(where.Site)) {
			return f, t.bad(row, t.column("site"), "a name of 1 to 63 of a-z, 0-9 and -")
		}
		for i := range n {
			key := cmp.Or(t.text(row, node), fmt.Sprint(row, " ", i/nodeSize))
			if _, seen := at[key]; !seen {
				where.Node = workload.NodeID(key)
				if !workload.ValidName(key) {
					where.Node = workload.NodeID(fmt.Sprintf("replayed-%06d", len(f.nodes)))
				}
				at[key], f.nodes = len(f.nodes), append(f.nodes, where)
			}
			reg := &f.nodes[at[key]]
			d.ID = workload.NewDeviceID(reg.Node, len(reg.Devices))
			reg.Devices = append(reg.Devices, d)
		}
	}
	if all == 0 {
		return f, workload.Errorf(workload.Invalid, "%s lists no device", t.name)
	}
	for model, seen := range read { // order does not matter
		if f.rated[model] == (rating{kind: workload.ASIC}) {
			slices.SortStableFunc(seen, func(a, b rating) int { return cmp.Compare(a.hash, b.hash) })
			f.rated[model] = seen[len(seen)/2]
		}
	}
	return f, nil
}
