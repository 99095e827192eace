package nvmlfake

import (
	"fmt"
	"strings"
)

// Card has the figures of a real card at rest. They come from the output of nvidia-smi that the contributors of
// utkuozdemir/nvidia_gpu_exporter have recorded (e656cd8, internal/captures, MIT licence).
type Card struct {
	Name                             string
	Total, Reserved, Used            int64 // MiB
	Watts, Limit, MinLimit, MaxLimit int
	// Keys says in which calls the card differs from New's. An empty value is a call that it does not support.
	Keys     []string
	Programs []Program
}

// Program is a row of the list of processes. Its Type is C, G or C+G.
type Program struct {
	Type, Name string
	MiB        int64
}

var (
	geForce = []string{"ecc", "", "ecc_ever", "", "ecc_corrected", "", "persistence", "0"}
	hopper  = []string{"fan", "", "rows", "0", "mig", "0", "fabric", "3"}
)

// sliced gives a card one of its recorded MIG instances, as the library's instances are all alike.
func sliced(profile string, mib int64) []string {
	return []string{"fan", "", "utilization", "", "fabric", "3", "mig", "1", "mig_instances", "1", "mig_profile", profile, "mig_memory", fmt.Sprint(mib << 20)}
}

// Desktop drives KDE, and Server is an H100.
var Desktop, Server = Recorded["geforce-rtx-4080-super__595.71.05"], Recorded["h100-80gb-hbm3__590.48.01"]

// Recorded holds the cards by the names of their recordings.
var Recorded = map[string]Card{
	"geforce-rtx-2080-super__595.71.05": {"GeForce RTX 2080 SUPER", 8192, 408, 214, 39, 250, 105, 350, geForce,
		[]Program{{"G", "gnome-shell", 176}, {"G", "Xwayland", 3}}},
	"geforce-rtx-2080-super__610.57.04": {"GeForce RTX 2080 SUPER", 8192, 400, 211, 39, 250, 105, 350, geForce,
		[]Program{{"G", "gnome-shell", 173}, {"G", "Xwayland", 3}}},
	"geforce-rtx-4080-super__595.71.05": {"GeForce RTX 4080 SUPER", 16376, 434, 596, 26, 320, 150, 400, geForce,
		[]Program{{"C+G", "kwin_wayland", 25}, {"G", "plasma-keyboard", 200}, {"G", "Xwayland", 4}, {"G", "plasmashell", 120}, {"G", "xwaylandvideobridge", 3}}},
	"h100-80gb-hbm3__590.48.01": {"H100 80GB HBM3", 81559, 479, 0, 70, 700, 200, 700, hopper, nil},
	"h100-mig__590.48.01":       {"H100 80GB HBM3", 81559, 479, 59, 71, 700, 200, 700, sliced("3g.40gb", 40448), nil},
	"h200__590.48.01":           {"H200", 143771, 614, 0, 78, 700, 200, 700, hopper, nil},
	"h200-mig__590.48.01":       {"H200", 143771, 614, 55, 78, 700, 200, 700, sliced("2g.35gb", 33280), nil},
	// Its driver reports a full load without any process.
	"l40s__595.80": {"L40S", 46068, 609, 0, 145, 350, 100, 350, []string{"fan", "", "rows", "0", "persistence", "0", "utilization", "100"}, nil},
}

// GPU returns the card in slot n of the bus. start returns the id of a living process of a name.
func (c Card) GPU(uuid string, n int, start func(name string) int) GPU {
	g := New(uuid, n).With("name", "NVIDIA "+c.Name, "utilization", "0", "throttle", "0").With(c.Keys...)
	for key, mib := range map[string]int64{"memory": c.Total, "memory_reserved": c.Reserved, "memory_used": c.Used} {
		g[key] = fmt.Sprint(mib << 20)
	}
	for key, watts := range map[string]int{"power": c.Watts, "limit_default": c.Limit, "limit_min": c.MinLimit, "limit_max": c.MaxLimit} {
		g[key] = fmt.Sprint(watts * 1000)
	}
	lists := map[string][]string{}
	for _, p := range c.Programs {
		entry := fmt.Sprint(start(p.Name), ":", p.MiB<<20)
		for list := range strings.SplitSeq(p.Type, "+") {
			lists[list] = append(lists[list], entry)
		}
	}
	return g.With("pids", strings.Join(lists["C"], ","), "graphics_pids", strings.Join(lists["G"], ","))
}
