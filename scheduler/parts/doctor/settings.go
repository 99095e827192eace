package doctor

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

// serverSetting is one server's report of one setting.
type serverSetting struct {
	server string
	*sluicev1.ServerSetting
}

// checkSettings names the servers whose flags differ from the cluster's. Servers of earlier releases
// report no flags.
func (c Checkup) checkSettings(m *sluicev1.GetMembersResponse) {
	byName := map[string][]serverSetting{}
	for _, s := range m.GetMembers() {
		for _, setting := range s.GetSettings() {
			byName[setting.GetName()] = append(byName[setting.GetName()], serverSetting{s.GetId(), setting})
		}
	}
	before := len(c.Findings)
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		c.checkSetting(name, byName[name], m.GetLeader())
	}
	if len(byName) > 0 && len(c.Findings) == before {
		c.OK("shared settings", "no server differs")
	}
}

func (c Checkup) checkSetting(name string, reports []serverSetting, leader string) {
	kept := reports[0].GetKept()
	if i := slices.IndexFunc(reports, func(r serverSetting) bool { return r.server == leader }); i >= 0 {
		kept = reports[i].GetKept()
	}
	usual := commonFlags(reports)
	var overruled, different []string
	for _, r := range reports {
		switch {
		case r.GetTrouble() != "":
			c.Warn("shared settings", "set the setting's flags again on one server: docs/admin/install.md#shared-settings", "%s cannot use the cluster's setting for %s: %s", r.server, name, r.GetTrouble())
		case kept != "" && r.GetFlags() != "" && r.GetFlags() != kept:
			overruled = append(overruled, r.server)
		case kept == "" && r.GetFlags() != usual:
			different = append(different, r.server)
		}
	}
	if len(overruled) > 0 {
		c.Warn("shared settings", "remove those flags, or make them match the cluster's setting: docs/admin/install.md#shared-settings", "the flags for %s on %s differ from the cluster's setting, and have no effect", name, display.FirstFew(overruled))
	}
	if len(different) > 0 {
		c.Warn("shared settings", "give all servers the same flags: docs/admin/install.md#shared-settings", "the flags for %s on %s are missing, or differ from the other servers'", name, display.FirstFew(different))
	}
}

// commonFlags returns the flags that most servers have, among those that have any.
func commonFlags(reports []serverSetting) string {
	common, count := "", map[string]int{}
	for _, r := range reports {
		if flags := r.GetFlags(); flags != "" {
			count[flags]++
			if count[flags] > count[common] {
				common = flags
			}
		}
	}
	return common
}
