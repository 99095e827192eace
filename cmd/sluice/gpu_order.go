package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// gpuOrders are the verbs by which a person decides what devices do.
func gpuOrders(a *app) []*cobra.Command {
	return []*cobra.Command{
		gpuOrder(a, "park", "use: "+string(config.OverridePark), "Park devices, even if they would earn money"),
		gpuOrder(a, "mine", "use: "+string(config.OverrideMine), "End the jobs on devices and start no others; the devices mine, or rest if mining does not pay"),
		gpuOrder(a, "train", "use: "+string(config.OverrideTrain), "Keep mining off devices: they train, or rest until a job fits"),
		gpuOrder(a, "pin", "freeze: true", "Keep devices at their present use; a job runs to its end, and nothing follows it"),
		gpuResume(a), gpuLocate(a), gpuReboot(a),
	}
}

func gpuOrder(a *app, verb, rule, short string) *cobra.Command {
	var o orderFlags
	var g group
	cmd := &cobra.Command{
		Use:   verb + " [DEVICE|NODE...]",
		Short: short,
		Long:  short + ".\n\nThe order lasts until --for has passed or \"sluice gpu resume\"; a later order for the same\ndevice or node replaces it. \"sluice explain gpu\" names it with its reason.",
		Args:  g.args,
		RunE: func(cmd *cobra.Command, args []string) error {
			if verb == "park" || verb == "mine" {
				c, err := a.connect()
				if err != nil {
					return err
				}
				if a.tellEnds(cmd.Context(), c, func(d *sluicev1.Gpu) bool { return g.names(args, d) }) {
					fmt.Fprintln(a.err, "note: sluice node drain lets jobs run to their end instead")
				}
			}
			if len(args) == 0 {
				return a.order(cmd.Context(), verb, []override{{g.orderName(), g.scope() + "\n" + rule + "\n"}}, o, strings.ToUpper(verb[:1])+verb[1:]+" "+g.String()+"?")
			}
			var orders []override
			for _, arg := range args {
				orders = append(orders, override{orderName(arg), fmt.Sprintf("scope: {%s: %s}\n%s\n", scopeOf(arg), arg, rule)})
			}
			return a.order(cmd.Context(), verb, orders, o, strings.ToUpper(verb[:1])+verb[1:]+" "+strings.Join(args, ", ")+"?")
		},
	}
	o.add(cmd, "resume")
	o.addFlags(cmd)
	g.addFlags(cmd)
	return cmd
}

func gpuResume(a *app) *cobra.Command {
	var o applyOptions
	var g group
	cmd := &cobra.Command{
		Use:   "resume [DEVICE|NODE...]",
		Short: "Return devices to Sluice's control after park, mine, train or pin",
		Args:  g.args,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return a.takeBack(cmd.Context(), []string{g.orderName()}, o, "Resume "+g.String()+"?")
			}
			var names []string
			for _, arg := range args {
				names = append(names, orderName(arg))
			}
			return a.takeBack(cmd.Context(), names, o, "Resume "+strings.Join(args, ", ")+"?")
		},
	}
	o.addFlags(cmd)
	g.addFlags(cmd)
	return cmd
}

// devicesOrNodes checks arguments such as n07/3 and n07 before they become part
// of a document.
func devicesOrNodes(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return usagef("%s: DEVICE|NODE is missing", cmd.CommandPath()).Hint("%s; such as n07/3, or n07 for all its devices", cmd.UseLine())
	}
	for _, arg := range args {
		node, slot := arg, 0
		if scopeOf(arg) == "device" {
			node, slot = string(workload.DeviceID(arg).Node()), workload.DeviceID(arg).Slot()
		}
		if !workload.ValidName(node) || slot < 0 {
			return usagef("%q is neither a device such as n07/3 nor a node such as n07", arg).Hint("sluice gpu list")
		}
	}
	return nil
}

func scopeOf(arg string) string {
	if strings.Contains(arg, "/") {
		return "device"
	}
	return "node"
}

// orderName is the name of the Override by which a person decides on a device
// or node.
func orderName(arg string) string { return scopeOf(arg) + "-" + strings.ReplaceAll(arg, "/", "-") }
