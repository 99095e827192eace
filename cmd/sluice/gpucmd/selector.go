package gpucmd

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/device/netminer/places"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// deviceSelector selects devices by location and model instead of one by one.
type deviceSelector struct{ site, hall, model string }

func (g *deviceSelector) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&g.site, "site", "", "all devices of this site")
	f.StringVar(&g.hall, "hall", "", "all devices of this hall; goes with --site")
	f.StringVar(&g.model, "model", "", "all devices of this model")
}

// checkArgs checks that a command names its devices either by arguments or by flags.
func (g *deviceSelector) checkArgs(cmd *cobra.Command, args []string) error {
	switch {
	case *g == deviceSelector{}:
		return checkDeviceOrNodeArgs(cmd, args)
	case len(args) > 0:
		return cli.Usagef("give devices and nodes, or --site, --hall and --model")
	case g.hall != "" && g.site == "":
		return cli.Usagef("--hall needs --site: halls of two sites may have one name")
	}
	return nil
}

// String describes the selector for people.
func (g deviceSelector) String() string {
	var parts []string
	for _, p := range []struct{ what, name string }{{"model", g.model}, {"hall", g.hall}, {"site", g.site}} {
		if p.name != "" {
			parts = append(parts, p.what+" "+p.name)
		}
	}
	return "all of " + strings.Join(parts, ", ")
}

// renderScope returns the selector as the scope of a policy document.
func (g deviceSelector) renderScope() string {
	var parts []string
	for _, p := range []struct{ key, value string }{{"site", g.site}, {"hall", g.hall}, {"model", g.model}} {
		if p.value != "" {
			parts = append(parts, p.key+": "+strconv.Quote(p.value))
		}
	}
	return "scope: {" + strings.Join(parts, ", ") + "}"
}

// overrideName returns the name of the Override for the selected devices. Equal selectors get the same
// name, so a later command replaces the earlier Override.
func (g deviceSelector) overrideName() string {
	parts := []string{"group"}
	for _, p := range []string{g.site, g.hall, g.model} {
		if name := places.Name([]string{strings.ReplaceAll(p, "+", "-plus")}); name != "" {
			parts = append(parts, name)
		}
	}
	name := strings.Join(parts, "-")
	return strings.Trim(name[:min(len(name), 63)], "-")
}

func (g deviceSelector) matchesFlags(d *sluicev1.Gpu) bool {
	return (g.site == "" || d.GetSite() == g.site) && (g.hall == "" || d.GetHall() == g.hall) && (g.model == "" || d.GetModel() == g.model)
}

// matches reports whether args name the device or its node. Without args it reports whether the device
// has the selected site, hall and model.
func (g deviceSelector) matches(args []string, d *sluicev1.Gpu) bool {
	return slices.Contains(args, d.GetId()) || slices.Contains(args, d.GetNode()) || (len(args) == 0 && g.matchesFlags(d))
}

// selectDevices lists the devices that the arguments or the selector name.
func selectDevices(list []*sluicev1.Gpu, args []string, g deviceSelector) (out []string, err error) {
	left := slices.Clone(args)
	for _, d := range list {
		if g.matches(args, d) {
			out = append(out, d.GetId())
			left = slices.DeleteFunc(left, func(a string) bool { return a == d.GetId() || a == d.GetNode() })
		}
	}
	switch {
	case len(left) > 0:
		return nil, workload.Errorf(workload.NotFound, "there is no device or node %s", cli.Clean(strings.Join(left, ", "))).Hint("sluice gpu list")
	case len(out) == 0:
		return nil, workload.Errorf(workload.NotFound, "there is no device in %s", cli.Clean(g.String())).Hint("sluice gpu list -o wide")
	}
	return out, nil
}
