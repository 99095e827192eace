package servicecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func listCommand(a *command.App) *cobra.Command {
	var tenants []string
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the services, with their replicas, load and revenue",
		Args:    command.Arguments(),
		RunE: a.Connected(func(cmd *cobra.Command, _ []string, c *client.Client) error {
			r, err := c.ListServices(cmd.Context(), &sluicev1.ListServicesRequest{Tenants: tenants})
			if err != nil {
				return err
			}
			var currency string
			if all := r.GetServices(); len(all) > 0 {
				currency = all[0].GetCurrency()
			}
			return serviceList(currency).Show(&a.Printer, r.GetServices())
		}),
	}
	cmd.Flags().StringSliceVar(&tenants, "tenant", nil, "only these tenants")
	a.AddListFlags(cmd)
	return cmd
}

func serviceList(currency string) output.List[*sluicev1.Service] {
	type service = *sluicev1.Service
	earns := func(s service) string { return workload.Decimal(s.GetEarnsMicroPerHour(), 6) }
	return output.List[service]{
		Noun:     "services",
		Currency: &currency,
		Name:     qualifiedServiceName,
		Columns: []output.Column[service]{
			{Name: "name", Header: "NAME", Cell: service.GetName},
			{Name: "tenant", Header: "TENANT", Cell: service.GetTenant},
			{Name: "work", Header: "WORK", Cell: describeWork},
			{Name: "ready", Header: "READY", Num: func(s service) int64 { return int64(s.GetReady()) }},
			{Name: "wanted", Header: "WANTED", Num: func(s service) int64 { return int64(s.GetWanted()) }},
			{Name: "range", Header: "RANGE", Cell: func(s service) string { return fmt.Sprintf("%d to %d", s.GetMin(), s.GetMax()) }},
			{Name: "load", Header: "LOAD", Num: service.GetLoad, Cell: func(s service) string { return describeLoad(s.GetLoad()) }},
			{Name: "earns", Header: "EARNS CUR/h", CSV: "earns_CUR_per_hour", Num: service.GetEarnsMicroPerHour, Raw: earns,
				Cell: func(s service) string { return display.Cents(s.GetEarnsMicroPerHour()) }},
			{Name: "revision", Header: "REVISION", Wide: true, Num: func(s service) int64 { return int64(s.GetRevision()) }},
			{Name: "by", Header: "BY", Wide: true, Cell: service.GetActor},
			{Name: "reason", Header: "REASON", Cell: service.GetReasonCode},
		},
	}
}
