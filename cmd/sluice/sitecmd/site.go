// Package sitecmd implements `sluice site`, which shows and limits the power of sites.
package sitecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// Command returns the command `sluice site`.
func Command(a *command.App) *cobra.Command {
	return a.WithClientFlags(command.Noun("site", "See the sites' power and obligations, and bound their draw", siteListCommand(a), siteWeekCommand(a), siteCallCommand(a), siteCurtailCommand(a), siteResumeCommand(a)))
}

func siteListCommand(a *command.App) *cobra.Command {
	type site = *sluicev1.SiteStatus
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List sites with their draw, cap and energy price",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			var currency string
			l := output.List[site]{Noun: "sites", Currency: &currency, Name: site.GetName, Columns: []output.Column[site]{
				{Name: "name", Header: "NAME", Cell: site.GetName},
				{Name: "zone", Header: "ZONE", Cell: site.GetZone},
				{Name: "watts", Header: "POWER W", Num: site.GetNowW, Cell: func(s site) string { return display.Draw(s.GetNowW(), s.GetWattsEstimated()) }},
				{Name: "cap_watts", Header: "CAP W", Num: site.GetCapW, Cell: func(s site) string {
					if s.GetCapW() < 0 {
						return display.OrUnknown("")
					}
					return display.Number(s.GetCapW())
				}},
				{Name: "energy", Header: "CUR/kWh", CSV: "energy_micro_per_kwh", Num: site.GetEnergyMicroPerKwh, Cell: func(s site) string {
					if !s.GetEnergyKnown() {
						return display.Unknown
					}
					return workload.Decimal(s.GetEnergyMicroPerKwh(), 4)
				}},
			}}
			return output.WatchList(cmd.Context(), &a.Printer, c, l, func() ([]site, error) {
				s, err := c.GetStatus(cmd.Context(), &sluicev1.GetStatusRequest{})
				currency = s.GetCurrency()
				return s.GetSites(), err
			})
		},
	}
	a.AddListFlags(cmd)
	a.AddWatchFlag(cmd)
	return cmd
}

// Location is a site, or one of its halls.
type Location struct{ Site, Hall string }

// String returns SITE or SITE/HALL.
func (p Location) String() string { return strings.TrimSuffix(p.Site+"/"+p.Hall, "/") }

// overrideName returns the name of the Override that curtails the location.
func (p Location) overrideName() string {
	return "curtail-" + strings.TrimSuffix(p.Site+"-"+p.Hall, "-")
}

// locationFlags name a location. The site may be left out if there is only one.
type locationFlags struct{ hall string }

func (f *locationFlags) addFlagsAndArgs(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.hall, "hall", "", "one hall of the site alone")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		return command.Arguments([]string{"SITE"}[:min(len(args), 1)]...)(cmd, args)
	}
}

func resolveLocation(ctx context.Context, a *command.App, args []string, f locationFlags) (Location, error) {
	s, err := a.ClusterStatus(ctx)
	if err != nil {
		return Location{}, err
	}
	var names []string
	for _, site := range s.GetSites() {
		names = append(names, site.GetName())
		if (len(args) == 1 && site.GetName() == args[0]) || (len(args) == 0 && len(s.GetSites()) == 1) {
			return Location{site.GetName(), f.hall}, nil
		}
	}
	if len(args) == 0 {
		return Location{}, cli.Usagef("there are %d sites: say which", len(names)).Hint("%s", strings.Join(names, ", "))
	}
	return Location{}, workload.Errorf(workload.NotFound, "there is no site %s", cli.Clean(args[0])).Hint("%s", strings.Join(names, ", "))
}

func siteCurtailCommand(a *command.App) *cobra.Command {
	var o policycmd.OverrideFlags
	var f locationFlags
	var to string
	var within time.Duration
	cmd := &cobra.Command{
		Use:   "curtail [SITE] --to POWER",
		Short: "Limit the draw of a site or hall now: miners yield first, then jobs",
		Long: "Limit the draw of a site or hall at the meter, now. The work that pays least for a\n" +
			"kilowatt yields first. Jobs that must stop save a checkpoint. Unreachable nodes\n" +
			"keep to their share by themselves. The limit applies in addition to the site's cap\n" +
			"and calendars. It is stored as Override/curtail-SITE, and lasts until --for has\n" +
			"passed or you run `sluice site resume`.\n\n" +
			"With --within, the command ends once the measured draw is below the limit, and\n" +
			"fails if that takes longer.",
		Example: "  sluice site curtail --to 1MW --for 1h --within 10m --reason \"call from the grid operator\"",
		RunE: func(cmd *cobra.Command, args []string) error {
			if to == "" {
				return cli.Usagef("%s: --to is missing", cmd.CommandPath()).Hint("such as --to 1.2MW; 0W parks all")
			}
			p, err := resolveLocation(cmd.Context(), a, args, f)
			if err != nil {
				return err
			}
			if within > 0 && p.Hall != "" {
				return cli.Usagef("--within can be measured for whole sites only").Hint("sluice node list shows each node's draw")
			}
			rule := fmt.Sprintf("scope: {site: %s}\npower: {to: %q}\n", p.Site, to)
			if p.Hall != "" {
				rule = fmt.Sprintf("scope: {site: %s, hall: %q}\npower: {to: %q}\n", p.Site, p.Hall, to)
			}
			if err := policycmd.ApplyOverrides(cmd.Context(), a, "curtail", []policycmd.Override{{Name: p.overrideName(), Rule: rule}}, o, "Curtail "+p.String()+"?"); err != nil || within == 0 {
				return err
			}
			bound, err := parsePowerLimit(rule)
			if err != nil {
				return err
			}
			return waitForPowerLimit(cmd.Context(), a, p.Site, bound, within)
		},
	}
	f.addFlagsAndArgs(cmd)
	cmd.Flags().StringVar(&to, "to", "", "the most that may be drawn at the meter, such as 1.2MW")
	command.DurationVar(cmd.Flags(), &within, "within", 0, "wait until the draw is below it, at most this long")
	o.Add(cmd, "resume")
	o.AddFlags(cmd)
	return cmd
}

// parsePowerLimit parses the YAML rule of an Override, and returns its power limit in watts.
func parsePowerLimit(rule string) (int64, error) {
	docs, err := config.Parse("curtail", []byte("kind: Override\nname: bound\nreason: bound\n"+rule))
	if err != nil {
		return 0, err
	}
	return docs[0].Override.Power.To, nil
}

// settleTime is how long a site's power draw must stay below a limit before the limit is considered met.
// Devices do not report their draw while they change their use, so a short dip proves nothing.
const settleTime = 3 * time.Second

// waitForPowerLimit waits until a site's power draw is at most limitWatts, and fails after the timeout. The site's
// status may still show its previous cap, so that cap is used only if it is lower.
func waitForPowerLimit(ctx context.Context, a *command.App, siteName string, limitWatts int64, timeout time.Duration) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	began := a.Now()
	var since time.Time // The draw has been below the limit since this time.
	err = c.Repeat(ctx, func() error {
		s, err := c.GetStatus(ctx, &sluicev1.GetStatusRequest{})
		if err != nil {
			return err
		}
		i := slices.IndexFunc(s.GetSites(), func(site *sluicev1.SiteStatus) bool { return site.GetName() == siteName })
		if i < 0 {
			return workload.Errorf(workload.NotFound, "there is no site %s any more", siteName)
		}
		site, now := s.GetSites()[i], a.Now()
		limit := limitWatts
		if site.GetCapW() >= 0 {
			limit = min(limit, site.GetCapW())
		}
		draw := display.DrawOfCap(site.GetNowW(), limit)
		switch below := site.GetNowW() >= 0 && site.GetNowW() <= limit; {
		case below && since.IsZero():
			since = now
		case below && now.Sub(since) >= settleTime:
			fmt.Fprintf(a.Err, "%s draws %s after %s\n", siteName, draw, display.Duration(since.Sub(began).Milliseconds()))
			return command.ErrDone
		case !below && now.Sub(began) > timeout:
			return workload.Errorf(workload.Exhausted, "%s still draws %s after %s", siteName, draw, display.Duration(now.Sub(began).Milliseconds())).
				Hint("%s", explainOverCap(ctx, c, siteName))
		case !below:
			since = time.Time{}
		}
		return nil
	})
	if errors.Is(err, command.ErrDone) {
		return nil
	}
	return err
}

func siteResumeCommand(a *command.App) *cobra.Command {
	var o policycmd.ApplyOptions
	var f locationFlags
	cmd := &cobra.Command{
		Use:   "resume [SITE]",
		Short: "End a curtailment: the site's own cap and calendars apply again",
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := resolveLocation(cmd.Context(), a, args, f)
			if err != nil {
				return err
			}
			return policycmd.RemoveOverrides(cmd.Context(), a, []string{p.overrideName()}, o, "Resume "+p.String()+"?")
		},
	}
	f.addFlagsAndArgs(cmd)
	o.AddFlags(cmd)
	return cmd
}
