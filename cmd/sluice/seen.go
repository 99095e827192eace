package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// drawn shows watts; a tilde marks those that nobody measures.
func drawn(watts int64, estimated bool) string {
	if estimated && watts >= 0 {
		return "~" + known(watts)
	}
	return known(watts)
}

// alsoSeen puts what a device is seen to do beside what its use says.
func alsoSeen(use, seen string) string { return strings.TrimSuffix(use+", "+seen, ", ") }

// useCell is the use of a device in a list, with what is seen against it and what slows it.
func useCell(g *sluicev1.Gpu) string {
	use := alsoSeen(g.GetUse(), g.GetSeen())
	if (workload.Device{Health: workload.Health(g.GetHealth()), Code: g.GetHealthCode()}).Slow() {
		return use + ", degraded: " + g.GetHealthCode()
	}
	return use
}

// defiantNamed is how many devices that do not obey are named with what would help.
const defiantNamed = 3

// whyOver says why a site draws more than it may, and what would help.
func whyOver(ctx context.Context, c *client.Client, site string) string {
	resp, err := c.ListGpus(ctx, &sluicev1.ListGpusRequest{})
	if text := defiantWords(resp.GetGpus(), site); err == nil && text != "" {
		return text
	}
	broken, err := c.ListIncidents(ctx, &sluicev1.ListIncidentsRequest{})
	for _, i := range broken.GetIncidents() {
		if err == nil && i.GetCode() == "OVER_CAP" && i.GetWhat() == site {
			return i.GetText() + "; " + i.GetNext() + ": " + i.GetCommand()
		}
	}
	return "sluice node list shows each node's draw; silent nodes keep to their share by themselves"
}

// defiantWords names the devices of a site that do not obey, each with its remedy.
func defiantWords(gpus []*sluicev1.Gpu, site string) string {
	var parts []string
	more := 0
	for _, g := range gpus {
		d := g.GetDefies()
		switch {
		case d == nil || g.GetSite() != site:
		case len(parts) == defiantNamed:
			more++
		default:
			parts = append(parts, fmt.Sprintf("%s draws %s W and does not obey, as %s: %s", g.GetId(), drawn(g.GetWatts(), g.GetWattsEstimated()), d.GetText(), d.GetNext()))
		}
	}
	if more > 0 {
		parts = append(parts, fmt.Sprintf("%d more do not obey: sluice gpu list -o wide", more))
	}
	return strings.Join(parts, "; ")
}

func estimatedMark(estimated bool) string {
	if estimated {
		return "yes"
	}
	return ""
}
