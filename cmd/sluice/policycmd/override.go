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

// Override is a user's temporary order. It is written as a policy document of kind Override, so
// that it is planned, recorded and shown like any other.
type Override struct {
	Name string // Name is the document's name, so a repeated order replaces it.
	Rule string // Rule is the YAML that says what applies where.
}

// OverrideFlags are the flags of every command that writes an Override.
type OverrideFlags struct {
	ApplyOptions
	life   time.Duration
	Reason string
}

// Add registers --for and --reason. The text until says what ends an override that has no --for.
func (o *OverrideFlags) Add(cmd *cobra.Command, until string) {
	command.DurationVar(cmd.Flags(), &o.life, "for", 0, "how long, by the market clock; without it until "+until)
	cmd.Flags().StringVarP(&o.Reason, "reason", "r", "", "reason, shown to everybody")
}

// ApplyOverrides puts overrides in force. Their end is computed on the market clock, which runs
// fast in a demo.
func ApplyOverrides(ctx context.Context, a *command.App, verb string, orders []Override, o OverrideFlags, question string) error {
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

// RemoveOverrides deletes the named overrides.
func RemoveOverrides(ctx context.Context, a *command.App, names []string, o ApplyOptions, question string) error {
	var e Edit
	for _, name := range names {
		e.delete = append(e.delete, "Override/"+name)
	}
	return Apply(ctx, a, e, o, question)
}
