package datacmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func listCommand(a *command.App) *cobra.Command {
	var tenant string
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the data sets with their versions, and your share of the store",
		Args:    command.Arguments(),
		RunE: a.Connected(func(cmd *cobra.Command, _ []string, c *client.Client) error {
			r, err := c.Data().ListDataSets(cmd.Context(), &sluicev1.ListDataSetsRequest{Tenant: tenant})
			if err != nil {
				return err
			}
			if err := setList().Show(&a.Printer, r.GetSets()); err != nil {
				return err
			}
			for _, s := range r.GetShares() {
				limit := "each may take"
				if s.GetLimitedByRoom() {
					limit = "the servers' disks allow both together"
				}
				if s.GetSetsBytes()+s.GetCopiesBytes() > 0 {
					fmt.Fprintf(a.Err, "tenant %s: %s in data sets, %s in copies of jobs; %s %s\n", cli.Clean(s.GetTenant()),
						workload.FormatBytes(s.GetSetsBytes()), workload.FormatBytes(s.GetCopiesBytes()), limit, workload.FormatBytes(s.GetLimitBytes()))
				}
			}
			return nil
		}),
	}
	cmd.Flags().StringVar(&tenant, "tenant", "", "only this tenant")
	a.AddListFlags(cmd)
	return cmd
}

func setList() output.List[*sluicev1.DataSet] {
	type set = *sluicev1.DataSet
	return output.List[set]{
		Noun: "data sets",
		Name: pinnedName,
		Columns: []output.Column[set]{
			{Name: "name", Header: "NAME", Cell: set.GetName},
			{Name: "version", Header: "VERSION", Cell: func(s set) string { return display.OrUnknown(s.GetVersion()) }, Raw: set.GetVersion},
			{Name: "tenant", Header: "TENANT", Cell: set.GetTenant},
			{Name: "size", Header: "SIZE", CSV: "size_bytes", Num: set.GetBytes, Cell: func(s set) string { return workload.FormatBytes(s.GetBytes()) }},
			{Name: "state", Header: "STATE", Cell: set.GetState},
			{Name: "store", Header: "STORE", Cell: storeOf},
			{Name: "uploaded", Header: "UPLOADED", Cell: func(s set) string { return display.Timestamp(s.GetUploadedMs()) }},
			{Name: "owner", Header: "OWNER", Cell: set.GetOwner},
		},
	}
}

func storeOf(s *sluicev1.DataSet) string {
	if s.GetBucket() {
		return "bucket"
	}
	return "servers"
}
