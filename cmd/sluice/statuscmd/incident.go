package statuscmd

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func IncidentCommand(a *command.App) *cobra.Command {
	req := &sluicev1.ListIncidentsRequest{}
	ls := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List incidents, the worst first, with their start, cost, next step and owner",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			now := &sluicev1.ListIncidentsResponse{}
			return output.WatchList(cmd.Context(), &a.Printer, c, incidentList(now), func() ([]*sluicev1.Incident, error) {
				m, err := c.ListIncidents(cmd.Context(), req)
				now.Currency, now.MarketMs = m.GetCurrency(), m.GetMarketMs()
				return m.GetIncidents(), err
			})
		},
	}
	f := ls.Flags()
	f.StringVar(&req.Site, "site", "", "only those of one site")
	f.StringVar(&req.Node, "node", "", "only those of one node")
	f.StringVar(&req.Kind, "kind", "", "only those of one kind, such as crash-loop")
	f.BoolVar(&req.Free, "free", false, "only incidents without an owner")
	a.AddListFlags(ls)
	a.AddWatchFlag(ls)
	return a.Operator(command.Noun("incident", "List incidents, and take or drop them", ls, incidentTake(a), incidentDrop(a)))
}

// incidentList shows incidents as they are at the market clock of an answer.
func incidentList(now *sluicev1.ListIncidentsResponse) output.List[*sluicev1.Incident] {
	type incident = *sluicev1.Incident
	return output.List[incident]{
		Noun:     "incidents: nothing is broken",
		Currency: &now.Currency,
		Name:     incident.GetKey,
		Columns: []output.Column[incident]{
			{Name: "key", Head: "KEY", Cell: incident.GetKey, Colour: func(i incident) output.Colour {
				if i.GetSeverity() == "critical" {
					return output.Red
				}
				return output.Yellow
			}},
			{Name: "what", Head: "ABOUT", Cell: incident.GetWhat},
			{Name: "cost", Head: "COSTS CUR/h", CSV: "cost_micro_per_hour", Num: incident.GetCostMicroPerHour, Cell: func(i incident) string {
				if i.GetCostMicroPerHour() < 0 {
					return "not known"
				}
				return workload.Decimal(i.GetCostMicroPerHour(), 4)
			}, Raw: func(i incident) string {
				if i.GetCostMicroPerHour() < 0 {
					return ""
				}
				return strconv.FormatInt(i.GetCostMicroPerHour(), 10)
			}},
			{Name: "since", Head: "FOR", Cell: func(i incident) string {
				if i.GetSinceMs() == 0 {
					return "just now"
				}
				return display.Span(max(now.GetMarketMs()-i.GetSinceMs(), 0))
			}, Raw: func(i incident) string { return display.Stamp(i.GetSinceMs()) }},
			{Name: "owner", Head: "WHO", Cell: func(i incident) string { return display.Dash(i.GetOwner()) }, Raw: incident.GetOwner},
			{Name: "command", Head: "TRY", Cell: incident.GetCommand},
			{Name: "text", Head: "WHAT IS WRONG", Cell: incident.GetText},

			{Name: "next", Head: "WHAT TO DO", Wide: true, Cell: incident.GetNext},
			{Name: "note", Head: "NOTE", Wide: true, Cell: func(i incident) string { return display.Dash(i.GetNote()) }, Raw: incident.GetNote},
			{Name: "kind", Head: "KIND", Wide: true, Cell: incident.GetKind},
			{Name: "severity", Head: "SEVERITY", Wide: true, Cell: incident.GetSeverity},
			{Name: "code", Head: "CODE", Wide: true, Cell: incident.GetCode},
			{Name: "place", Head: "PLACE", Wide: true, Cell: func(i incident) string { return display.Dash(placeWords(i)) }, Raw: placeWords},
			{Name: "node", Head: "NODE", Wide: true, Cell: func(i incident) string { return display.Dash(i.GetNode()) }, Raw: incident.GetNode},
			{Name: "devices", Head: "DEVICES", Wide: true, Num: incident.GetDevices},
		},
	}
}

func placeWords(i *sluicev1.Incident) string {
	return strings.Trim(strings.Join([]string{i.GetSite(), i.GetHall(), i.GetRack()}, "/"), "/")
}
