package main

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func incidentVerb(a *app) *cobra.Command {
	req := &sluicev1.ListIncidentsRequest{}
	ls := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List incidents, the worst first, with their start, cost, next step and owner",
		Args:    arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			now := &sluicev1.ListIncidentsResponse{}
			return watchList(cmd.Context(), a, c, incidentList(now), func() ([]*sluicev1.Incident, error) {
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
	a.addListFlags(ls)
	a.addWatchFlag(ls)
	return a.operator(noun("incident", "List incidents, and take or drop them", ls, incidentTake(a), incidentDrop(a)))
}

// incidentList shows incidents as they are at the market clock of an answer.
func incidentList(now *sluicev1.ListIncidentsResponse) list[*sluicev1.Incident] {
	type incident = *sluicev1.Incident
	return list[incident]{
		noun:     "incidents: nothing is broken",
		currency: &now.Currency,
		name:     incident.GetKey,
		columns: []column[incident]{
			{name: "key", head: "KEY", cell: incident.GetKey, colour: func(i incident) colour {
				if i.GetSeverity() == "critical" {
					return red
				}
				return yellow
			}},
			{name: "what", head: "ABOUT", cell: incident.GetWhat},
			{name: "cost", head: "COSTS CUR/h", csv: "cost_micro_per_hour", num: incident.GetCostMicroPerHour, cell: func(i incident) string {
				if i.GetCostMicroPerHour() < 0 {
					return "not known"
				}
				return workload.Decimal(i.GetCostMicroPerHour(), 4)
			}, raw: func(i incident) string {
				if i.GetCostMicroPerHour() < 0 {
					return ""
				}
				return strconv.FormatInt(i.GetCostMicroPerHour(), 10)
			}},
			{name: "since", head: "FOR", cell: func(i incident) string {
				if i.GetSinceMs() == 0 {
					return "just now"
				}
				return span(max(now.GetMarketMs()-i.GetSinceMs(), 0))
			}, raw: func(i incident) string { return stamp(i.GetSinceMs()) }},
			{name: "owner", head: "WHO", cell: func(i incident) string { return dash(i.GetOwner()) }, raw: incident.GetOwner},
			{name: "command", head: "TRY", cell: incident.GetCommand},
			{name: "text", head: "WHAT IS WRONG", cell: incident.GetText},

			{name: "next", head: "WHAT TO DO", wide: true, cell: incident.GetNext},
			{name: "note", head: "NOTE", wide: true, cell: func(i incident) string { return dash(i.GetNote()) }, raw: incident.GetNote},
			{name: "kind", head: "KIND", wide: true, cell: incident.GetKind},
			{name: "severity", head: "SEVERITY", wide: true, cell: incident.GetSeverity},
			{name: "code", head: "CODE", wide: true, cell: incident.GetCode},
			{name: "place", head: "PLACE", wide: true, cell: func(i incident) string { return dash(placeWords(i)) }, raw: placeWords},
			{name: "node", head: "NODE", wide: true, cell: func(i incident) string { return dash(i.GetNode()) }, raw: incident.GetNode},
			{name: "devices", head: "DEVICES", wide: true, num: incident.GetDevices},
		},
	}
}

// incidents counts by kind what the servers say is broken, and leads to their words.
func (c checkup) incidents(list []*sluicev1.Incident) {
	var kinds []string
	n := map[string]int64{}
	for _, i := range list {
		if n[i.GetKind()]++; n[i.GetKind()] == 1 {
			kinds = append(kinds, i.GetKind())
		}
	}
	for i, kind := range kinds {
		kinds[i] = strconv.FormatInt(n[kind], 10) + " " + strings.ReplaceAll(kind, "-", " ")
	}
	if len(kinds) == 0 {
		c.ok("incidents", "none")
		return
	}
	c.warn("incidents", "sluice incident list", "%s", strings.Join(kinds, ", "))
}

func placeWords(i *sluicev1.Incident) string {
	return strings.Trim(strings.Join([]string{i.GetSite(), i.GetHall(), i.GetRack()}, "/"), "/")
}
