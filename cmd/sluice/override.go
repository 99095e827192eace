package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// override is a person's order for now: the verbs that give one write a policy
// document of kind Override, so that it is planned, recorded and seen as any.
type override struct {
	name string // the document's; the same order given again replaces it
	rule string // what holds where, as YAML
}

// orderFlags are those of every order.
type orderFlags struct {
	applyOptions
	life   time.Duration
	reason string
}

func (o *orderFlags) add(cmd *cobra.Command, until string) {
	spanVar(cmd.Flags(), &o.life, "for", 0, "how long, by the market clock; without it until "+until)
	cmd.Flags().StringVarP(&o.reason, "reason", "r", "", "reason, shown to everybody")
}

// order puts overrides in force. Their end is counted on the market clock, which
// is the one they are read by; it runs fast in a cluster for trial.
func (a *app) order(ctx context.Context, verb string, orders []override, o orderFlags, question string) error {
	var tail strings.Builder
	fmt.Fprintf(&tail, "reason: %s\n", strconv.Quote(cmp.Or(o.reason, "ordered by hand")))
	if o.life > 0 {
		s, err := a.clusterStatus(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintf(&tail, "until: %s\n", time.UnixMilli(s.GetMarketMs()).Add(o.life).UTC().Format(time.RFC3339))
	}
	var docs []string
	for _, order := range orders {
		docs = append(docs, fmt.Sprintf("kind: Override\nname: %s\n%s%s", order.name, order.rule, tail.String()))
	}
	o.comment = cmp.Or(o.comment, o.reason)
	return a.apply(ctx, edit{file: verb, document: strings.Join(docs, "---\n")}, o.applyOptions, question)
}

// takeBack ends overrides.
func (a *app) takeBack(ctx context.Context, names []string, o applyOptions, question string) error {
	var e edit
	for _, name := range names {
		e.delete = append(e.delete, "Override/"+name)
	}
	return a.apply(ctx, e, o, question)
}

func (a *app) clusterStatus(ctx context.Context) (*sluicev1.Status, error) {
	c, err := a.connect()
	if err != nil {
		return nil, err
	}
	return c.GetStatus(ctx, &sluicev1.GetStatusRequest{})
}
