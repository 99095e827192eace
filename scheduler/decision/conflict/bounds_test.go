package conflict

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// conflictsAmong returns the conflicts of some rules in a fleet of GPUs and ASICs at the site north.
func conflictsAmong(t *testing.T, gpus, asics int, rules ...string) (texts []string) {
	var keys []config.Key
	documents := []string{site("north", "10kW"), site("south", "10kW")}
	for i, rule := range rules {
		kind, body, _ := strings.Cut(rule, ": ")
		keys = append(keys, config.Key{Kind: config.Kind(kind), Name: fmt.Sprint("r", i)})
		documents = append(documents, fmt.Sprintf("{kind: %s, name: r%d, %s}", kind, i, body))
	}
	s := stateWith(t, documents...)
	addNode(t, s, "gpus", "north", "g1", gpus)
	addNode(t, s, "asics", "north", "g1", asics)
	for _, id := range s.Nodes.At("asics").Devices {
		s.Devices.Ref(id).Kind = workload.ASIC
	}
	for _, c := range Find(s.View(), s.Policy, keys, now) {
		texts = append(texts, c.Text)
	}
	return texts
}

func TestSharesConflictOnlyOverTheDevicesThatTheyCount(t *testing.T) {
	const (
		jobs   = "Target: use: training, measure: devices, "
		mining = "Target: use: mining, measure: devices, "
	)
	const (
		south = ", scope: {site: south}"
		half  = "Target: use: tenant/r0, measure: devices, min: 50%"
	)
	const ofCap = "Target: use: training, measure: power, total: cap, " // The cap is 10 kW, and two GPUs draw 600 W in jobs.
	for name, tc := range map[string]struct {
		gpus, asics int
		rules       []string
		want        bool
	}{
		"shares that add up":             {4, 0, []string{jobs + "min: 60%", mining + "min: 40%"}, false},
		"shares beyond the whole":        {4, 0, []string{jobs + "min: 60%", mining + "min: 50%"}, true},
		"the same without a fleet":       {0, 0, []string{jobs + "min: 60%", mining + "min: 50%"}, true},
		"the same at an empty site":      {4, 0, []string{jobs + "min: 60%" + south, mining + "min: 50%" + south}, true},
		"a coin without a fleet":         {0, 0, []string{jobs + "min: 60%", "Target: use: coin/KAS, measure: devices, min: 50%, total: miners"}, true},
		"at different sites":             {4, 0, []string{jobs + "min: 60%", mining + "min: 50%" + south}, false},
		"ASICs do the mining":            {4, 4, []string{jobs + "min: 100%", mining + "min: 50%, total: miners"}, false},
		"ASICs are too few":              {4, 4, []string{jobs + "min: 100%", mining + "min: 60%, total: miners"}, true},
		"ASICs do not count for GPUs":    {4, 4, []string{jobs + "min: 60%", mining + "min: 50%, total: gpus"}, true},
		"a share of only ASICs":          {0, 4, []string{mining + "min: 60%", mining + "max: 50%, total: asics"}, true},
		"a cap counts ASICs":             {0, 60, []string{mining + "min: 100%, total: asics"}, true}, // 60 x 200 W
		"active work is never nothing":   {4, 0, []string{jobs + "max: 40%, of: active", mining + "max: 40%, of: active"}, true},
		"ASICs run no jobs":              {4, 4, []string{jobs + "min: 50%, total: devices", mining + "min: 10%, total: gpus"}, true},
		"parking is no way out":          {4, 0, []string{jobs + "min: 60%, of: active", mining + "min: 50%, of: active"}, true},
		"a few active devices suffice":   {4, 0, []string{jobs + "min: 60%, of: active", jobs + "max: 10%"}, false},
		"a quota below a target":         {4, 0, []string{"Tenant: borrow: 1 GPU", half}, true},
		"a tenant without a quota":       {4, 0, []string{"Tenant: fairShare: 2", half}, false},
		"a quota that a step lowers":     {4, 0, []string{"Tenant: schedule: [{from: 2026-06-01, borrow: 1 GPU}]", half}, true},
		"a share of a cap that they fit": {4, 0, []string{ofCap + "min: 6%", jobs + "max: 50%"}, false},
		"a larger share of that cap":     {4, 0, []string{ofCap + "min: 7%", jobs + "max: 50%"}, true},
	} {
		got := conflictsAmong(t, tc.gpus, tc.asics, tc.rules...)
		if (len(got) > 0) != tc.want {
			t.Errorf("%s: got the conflicts %q, want some: %t", name, got, tc.want)
		}
	}
}

func TestAConflictNamesTheTotalOfEachShare(t *testing.T) {
	got := conflictsAmong(t, 4, 0, "Target: use: training, measure: devices, min: 60%", "Target: use: mining, measure: devices, min: 50%, total: gpus")
	expect.Equal(t, "conflicts", got, []string{
		"Target/r0 (training at least 60.00 % of the GPUs that can run jobs) and Target/r1 (mining at least 50.00 % of all GPUs) cannot both hold"})
}
