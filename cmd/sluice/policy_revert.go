package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func policyRevertVerb(a *app) *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "revert CHANGE",
		Short: "Put a document back as it was before a change; on a terminal shows the plan and asks",
		Long: "Put a document back as it was before a change, by the ID that `sluice audit list -o wide` shows.\n" +
			"Later changes to the same document are undone too. The plan shows the differences.",
		Example: "  sluice audit list Target --from 24h -o wide\n  sluice policy revert 1204.0",
		Args:    arguments("CHANGE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			e, why, err := a.before(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			o.comment = first(o.comment, why)
			return a.apply(cmd.Context(), e, o, "Put back?")
		},
	}
	o.addFlags(cmd)
	return cmd
}

// before is the edit that takes a change back, and what to say of it.
func (a *app) before(ctx context.Context, id string) (edit, string, error) {
	c, err := a.connect()
	if err != nil {
		return edit{}, "", err
	}
	m, err := c.ListAudit(ctx, &sluicev1.ListAuditRequest{Id: id})
	if err != nil {
		return edit{}, "", err
	}
	change := m.GetChanges()[0]
	why := fmt.Sprintf("puts back what %s %s in change %s", first(change.GetActor(), "somebody"), change.GetWhat(), change.GetId())
	kind, _, _ := strings.Cut(change.GetObject(), "/")
	switch {
	case kind == "" || kind[0] < 'A' || kind[0] > 'Z':
		return edit{}, "", workload.Errorf(workload.Invalid, "change %s is of %s, which is no document of policy", change.GetId(), change.GetObject())
	case change.GetWhat() == "added":
		return edit{delete: []string{change.GetObject()}}, why, nil
	case change.GetDocument() == "":
		return edit{}, "", workload.Errorf(workload.Invalid, "the earlier version of %s contained keys, which are not stored", change.GetObject()).Hint("write it again: sluice policy apply -f FILE")
	}
	return edit{file: change.GetObject(), document: change.GetDocument()}, why, nil
}
