package gpucmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// manualControlCommands returns the subcommands of `sluice gpu` that control devices by hand, such as park.
func manualControlCommands(a *command.App) []*cobra.Command {
	return []*cobra.Command{
		gpuOverrideCommand(a, "park", "use: "+string(config.OverridePark), "Park devices, even if they would earn money"),
		gpuOverrideCommand(a, "mine", "use: "+string(config.OverrideMine), "End the jobs on devices and start no others; the devices mine, or rest if mining does not pay"),
		gpuOverrideCommand(a, "train", "use: "+string(config.OverrideTrain), "Keep mining off devices: they train, or rest until a job fits"),
		gpuOverrideCommand(a, "pin", "freeze: true", "Keep devices at their present use; a job runs to its end, and nothing follows it"),
		gpuResumeCommand(a), gpuLocateCommand(a), gpuRebootCommand(a),
	}
}

// gpuOverrideCommand returns a command that applies an Override with the given rule to the selected devices.
func gpuOverrideCommand(a *command.App, verb, rule, summary string) *cobra.Command {
	var o policycmd.OverrideFlags
	var g deviceSelector
	cmd := &cobra.Command{
		Use:   verb + " [DEVICE|NODE...]",
		Short: summary,
		Long:  summary + ".\n\nThe order lasts until --for has passed or \"sluice gpu resume\"; a later order for the same\ndevice or node replaces it. \"sluice explain gpu\" names it with its reason.",
		Args:  g.checkArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if verb == "park" || verb == "mine" {
				c, err := a.Connect()
				if err != nil {
					return err
				}
				if WarnOfStoppedJobs(cmd.Context(), a, c, func(d *sluicev1.Gpu) bool { return g.matches(args, d) }) {
					fmt.Fprintln(a.Err, "note: sluice node drain lets jobs run to their end instead")
				}
			}
			if len(args) == 0 {
				return policycmd.ApplyOverrides(cmd.Context(), a, verb, []policycmd.Override{{Name: g.overrideName(), Rule: g.renderScope() + "\n" + rule + "\n"}}, o, strings.ToUpper(verb[:1])+verb[1:]+" "+g.String()+"?")
			}
			var overrides []policycmd.Override
			for _, arg := range args {
				overrides = append(overrides, policycmd.Override{Name: overrideName(arg), Rule: fmt.Sprintf("scope: {%s: %s}\n%s\n", scopeKindOf(arg), arg, rule)})
			}
			return policycmd.ApplyOverrides(cmd.Context(), a, verb, overrides, o, strings.ToUpper(verb[:1])+verb[1:]+" "+strings.Join(args, ", ")+"?")
		},
	}
	o.Add(cmd, "resume")
	o.AddFlags(cmd)
	g.addFlags(cmd)
	return cmd
}

func gpuResumeCommand(a *command.App) *cobra.Command {
	var o policycmd.ApplyOptions
	var g deviceSelector
	cmd := &cobra.Command{
		Use:   "resume [DEVICE|NODE...]",
		Short: "Return devices to Sluice's control after park, mine, train or pin",
		Args:  g.checkArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return policycmd.RemoveOverrides(cmd.Context(), a, []string{g.overrideName()}, o, "Resume "+g.String()+"?")
			}
			var names []string
			for _, arg := range args {
				names = append(names, overrideName(arg))
			}
			return policycmd.RemoveOverrides(cmd.Context(), a, names, o, "Resume "+strings.Join(args, ", ")+"?")
		},
	}
	o.AddFlags(cmd)
	g.addFlags(cmd)
	return cmd
}

// checkDeviceOrNodeArgs checks arguments such as n07/3 and n07 before they become part
// of a document.
func checkDeviceOrNodeArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.Usagef("%s: DEVICE|NODE is missing", cmd.CommandPath()).Hint("%s; such as n07/3, or n07 for all its devices", cmd.UseLine())
	}
	for _, arg := range args {
		node, slot := arg, 0
		if scopeKindOf(arg) == "device" {
			node, slot = string(workload.DeviceID(arg).Node()), workload.DeviceID(arg).Slot()
		}
		if !workload.ValidName(node) || slot < 0 {
			return cli.Usagef("%q is neither a device such as n07/3 nor a node such as n07", arg).Hint("sluice gpu list")
		}
	}
	return nil
}

func scopeKindOf(arg string) string {
	if strings.Contains(arg, "/") {
		return "device"
	}
	return "node"
}

// overrideName returns the name of the Override for a device or node.
func overrideName(arg string) string {
	return scopeKindOf(arg) + "-" + strings.ReplaceAll(arg, "/", "-")
}
