// Package sitecmd implements `sluice site`, which shows and limits the power of sites.
package sitecmd

import (
	"cmp"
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
	"github.com/sluice-project/sluice/cmd/sluice/place"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/legacy"
)

// Command returns the command `sluice site`.
func Command(a *command.App) *cobra.Command {
	return a.WithClientFlags(command.Noun("site", "List sites, and curtail their power for demand response", siteListCommand(a), siteCurtailCommand(a), siteResumeCommand(a), siteWeekCommand(a), siteCallCommand(a)))
}

func siteListCommand(a *command.App) *cobra.Command {
	type site = *sluicev1.SiteStatus
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List sites with their power draw, power cap and electricity price",
		Args:    command.Arguments(),
		RunE: a.Connected(func(cmd *cobra.Command, _ []string, c *client.Client) error {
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
		}),
	}
	a.AddListFlags(cmd)
	a.AddWatchFlag(cmd)
	return cmd
}

// Location is a site, or one of its halls.
type Location struct{ Site, Hall string }

// String returns SITE or SITE/HALL.
func (p Location) String() string { return strings.TrimSuffix(p.Site+"/"+p.Hall, "/") }

// overrideName returns the name of the Override that curtails a place.
func overrideName(s config.Scope) string {
	name := "curtail"
	for _, part := range s.Parts() {
		name += "-" + part
	}
	return policycmd.ShortenName(name)
}

// addPlaceFlags adds the flags of a place, and lets the argument SITE or SITE/HALL/RACK stand for them.
func addPlaceFlags(cmd *cobra.Command, where *config.Scope) {
	place.AddFlags(cmd, where, "act on the curtailment")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return command.Arguments([]string{"SITE"}[:min(len(args), 1)]...)(cmd, args)
		}
		for i, name := range strings.SplitN(args[0], "/", 3) {
			flag := [...]string{"site", "hall", "rack"}[i]
			if name == "" || cmd.Flags().Changed(flag) {
				return cli.Usagef("%s: give the %s once, in %q or as --%[2]s", cmd.CommandPath(), flag, args[0])
			}
			if err := cmd.Flags().Set(flag, name); err != nil {
				return err
			}
		}
		return nil
	}
}

// resolvePlace completes a place and checks its names. The site may be left out if there is only one.
func resolvePlace(ctx context.Context, s *sluicev1.Status, fleet *place.Fleet, where config.Scope) (config.Scope, error) {
	var names []string
	for _, site := range s.GetSites() {
		names = append(names, site.GetName())
	}
	if where.Site == "" && len(names) == 1 {
		where.Site = workload.SiteName(names[0])
	}
	switch {
	case where == config.Scope{}:
		return where, cli.Usagef("there are %d sites: name one", len(names)).Hint("%s", strings.Join(names, ", "))
	case where.Site != "" && !slices.Contains(names, string(where.Site)):
		unknown := workload.Errorf(workload.NotFound, "there is no site %s", where.Site).Hint("%s", workload.UnknownNameHint(string(where.Site), "sites", names))
		return where, cmp.Or(fleet.Check(ctx, where), error(unknown))
	}
	return fleet.Complete(ctx, where)
}

func siteCurtailCommand(a *command.App) *cobra.Command {
	var o policycmd.OverrideFlags
	var where config.Scope
	var to string
	var within, responseTime time.Duration
	cmd := &cobra.Command{
		Use:   "curtail [SITE] --to POWER",
		Short: "Cap the power of a site, hall or rack now, by stopping miners or jobs",
		Long: "Cap the power of a site, hall or rack at the meter, now. The work with the\n" +
			"lowest profit per kilowatt stops first. Jobs that are preempted get time to save\n" +
			"a checkpoint. A node that loses contact later stops miners to stay within its\n" +
			"share of the cap, but one that is already unreachable does not get the cap. The\n" +
			"power cap applies in addition to the site's cap and calendars. It is stored as\n" +
			"Override/curtail-SITE, and lasts until --for has passed or you run `sluice site\n" +
			"resume`.\n\n" +
			"With --within, the command ends once the site's power draw is below the power\n" +
			"cap, and fails if that takes longer. With --response-time, the curtailment's\n" +
			"proof says \"not kept\" if the power draw is above the power cap after that time.",
		Example: "  sluice site curtail --to 1MW --for 1h --within 10m --reason \"grid emergency\"\n  sluice site curtail --hall air --rack r1 --to 6kW",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if to == "" {
				return cli.Usagef("%s: --to is missing", cmd.CommandPath()).Hint("for example, --to 1.2MW; 0W parks all devices")
			}
			limit, err := workload.ParseWatts(to)
			if err != nil {
				return workload.Errorf(workload.Invalid, "--to needs a power with a unit, such as 8kW or 1.2MW, not %q", to)
			}
			ctx := cmd.Context()
			c, err := a.Connect()
			if err != nil {
				return err
			}
			fleet := place.NewFleet(c)
			status, err := a.ClusterStatus(ctx)
			if err != nil {
				return err
			}
			if where, err = resolvePlace(ctx, status, fleet, where); err != nil {
				return err
			}
			if where.Hall != "" {
				if within > 0 {
					return cli.Usagef("--within can be measured for whole sites only").Hint("sluice node list shows each node's draw")
				}
				if err := fleet.Check(ctx, where); err != nil {
					return err
				}
			}
			power := fmt.Sprintf("to: %q", to)
			if responseTime != 0 {
				power += ", responseTime: " + responseTime.String()
			}
			order := policycmd.Override{Name: overrideName(where), Rule: policycmd.RenderScope(where) + "power: {" + power + "}\n"}
			if err := policycmd.ApplyOverrides(ctx, a, "curtail", []policycmd.Override{order}, o, "Curtail "+where.Describe()+"?"); err != nil || within == 0 {
				return err
			}
			return waitForPowerLimit(ctx, a, string(where.Site), limit, within)
		},
	}
	addPlaceFlags(cmd, &where)
	cmd.Flags().StringVar(&to, "to", "", "power cap at the meter, such as 1.2MW")
	command.DurationVar(cmd.Flags(), &within, "within", 0, "wait up to this long for the power draw to fall below the power cap; only for a whole site")
	command.DurationVar(cmd.Flags(), &responseTime, "response-time", 0, "time that the contract allows for reaching the power cap; the signed proof checks it")
	o.Add(cmd, "resume")
	o.AddFlags(cmd)
	return cmd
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
		estimate := describeEstimate(site)
		switch below := site.GetNowW() >= 0 && site.GetNowW() <= limit; {
		case below && since.IsZero():
			since = now
		case below && now.Sub(since) >= settleTime:
			fmt.Fprintf(a.Err, "%s draws %s after %s%s\n", siteName, draw, display.Duration(since.Sub(began).Milliseconds()), estimate)
			return command.ErrDone
		case !below && now.Sub(began) > timeout:
			waited := display.Duration(now.Sub(began).Milliseconds())
			return workload.Errorf(workload.Exhausted, "%s still draws %s after %s%s", siteName, draw, waited, estimate).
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

// describeEstimate returns a clause on the part of a site's draw that nobody measures, or "" if there is none.
func describeEstimate(site *sluicev1.SiteStatus) string {
	switch {
	case site.GetEstimatedW() > 0:
		return "; " + display.Watts(site.GetEstimatedW()) + " of the draw is estimated"
	case site.GetWattsEstimated(): // An older server gives no figure.
		return "; part of the draw is estimated"
	}
	return ""
}

// curtailmentsToEnd returns the names of the curtailments that hold for exactly a place, or else the place's usual
// name. The dashboard adds a time to the names of later calls. Overrides of other names, such as a grid signal's, stay.
func curtailmentsToEnd(docs []config.Document, where config.Scope, now workload.Instant) (names []string) {
	for _, d := range docs {
		o := d.Override
		if strings.HasPrefix(d.Name, "curtail-") && o.Power != nil && o.Scope != nil && *o.Scope == where && o.ActiveAt(now) {
			names = append(names, d.Name)
		}
	}
	if len(names) == 0 {
		return []string{overrideName(where)}
	}
	return names
}

func siteResumeCommand(a *command.App) *cobra.Command {
	var o policycmd.ApplyOptions
	var where config.Scope
	cmd := &cobra.Command{
		Use:   "resume [SITE]",
		Short: "End a curtailment: the site's own power cap and calendars apply again",
		RunE: a.Connected(func(cmd *cobra.Command, _ []string, c *client.Client) error {
			ctx := cmd.Context()
			fleet := place.NewFleet(c)
			status, err := a.ClusterStatus(ctx)
			if err != nil {
				return err
			}
			if where, err = resolvePlace(ctx, status, fleet, where); err != nil {
				return err
			}
			docs, _ := place.Documents(ctx, c, config.KindOverride) // Without them, the usual name is tried.
			names := curtailmentsToEnd(docs, where, workload.Instant(status.GetMarketMs()))
			if usual := []string{overrideName(where)}; !slices.Equal(names, usual) {
				byName, err := cli.UseLegacy(ctx, c, legacy.ResumeByName)
				if err != nil {
					return err
				}
				if byName {
					names = usual
				}
			}
			err = policycmd.RemoveOverrides(ctx, a, names, o, "Resume "+where.Describe()+"?")
			if workload.KindOf(err) == workload.NotFound {
				how := policycmd.Resumption{Command: "sluice site resume", Missing: "is not curtailed", NameOf: overrideName, Power: true}
				return policycmd.ExplainMissingOverride(ctx, c, fleet, []config.Scope{where}, how, err)
			}
			return err
		}),
	}
	addPlaceFlags(cmd, &where)
	o.AddFlags(cmd)
	return cmd
}
