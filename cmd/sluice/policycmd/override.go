package policycmd

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// Override is a person's order for now: the verbs that give one write a policy
// document of kind Override, so that it is planned, recorded and seen as any.
type Override struct {
	Name string // the document's; the same order given again replaces it
	Rule string // what holds where, as YAML
}

// OrderFlags are those of every order.
type OrderFlags struct {
	ApplyOptions
	life   time.Duration
	Reason string
}

func (o *OrderFlags) Add(cmd *cobra.Command, until string) {
	command.SpanVar(cmd.Flags(), &o.life, "for", 0, "how long, by the market clock; without it until "+until)
	cmd.Flags().StringVarP(&o.Reason, "reason", "r", "", "reason, shown to everybody")
}

// Order puts overrides in force. Their end is counted on the market clock, which
// is the one they are read by; it runs fast in a cluster for trial.
func Order(ctx context.Context, a *command.App, verb string, orders []Override, o OrderFlags, question string) error {
	var tail strings.Builder
	fmt.Fprintf(&tail, "reason: %s\n", strconv.Quote(cmp.Or(o.Reason, "ordered by hand")))
	if o.life > 0 {
		s, err := a.ClusterStatus(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintf(&tail, "until: %s\n", time.UnixMilli(s.GetMarketMs()).Add(o.life).UTC().Format(time.RFC3339))
	}
	var docs []string
	for _, order := range orders {
		docs = append(docs, fmt.Sprintf("kind: Override\nname: %s\n%s%s", order.Name, order.Rule, tail.String()))
	}
	o.Comment = cmp.Or(o.Comment, o.Reason)
	return Apply(ctx, a, Edit{File: verb, Document: strings.Join(docs, "---\n")}, o.ApplyOptions, question)
}

// TakeBack ends overrides.
func TakeBack(ctx context.Context, a *command.App, names []string, o ApplyOptions, question string) error {
	var e Edit
	for _, name := range names {
		e.delete = append(e.delete, "Override/"+name)
	}
	return Apply(ctx, a, e, o, question)
}
