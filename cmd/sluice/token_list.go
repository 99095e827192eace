package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func tokenListVerb(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the tokens of people, and valid join tokens",
		Args:    arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			r, err := c.ListTokens(cmd.Context(), &sluicev1.ListTokensRequest{})
			if err != nil {
				return err
			}
			return tokenList(a).show(a, r.GetTokens())
		},
	}
	a.addListFlags(cmd)
	return cmd
}

func tokenList(a *app) list[*sluicev1.Token] {
	type token = *sluicev1.Token
	return list[token]{
		noun: "tokens",
		name: token.GetId,
		columns: []column[token]{
			{name: "id", head: "ID", cell: token.GetId},
			{name: "kind", head: "KIND", cell: token.GetKind},
			{name: "name", head: "NAME", cell: func(t token) string { return dash(t.GetName()) }, raw: token.GetName},
			{name: "roles", head: "ROLES", cell: func(t token) string { return dash(strings.Join(t.GetRoles(), ", ")) }, raw: func(t token) string { return strings.Join(t.GetRoles(), ",") }},
			{name: "tenant", head: "TENANT", cell: func(t token) string { return dash(t.GetTenant()) }, raw: token.GetTenant},
			{name: "state", head: "STATE", cell: token.GetState},
			{name: "expires", head: "EXPIRES", cell: func(t token) string { return a.expiry(t.GetExpiresMs()) }, raw: func(t token) string { return stamp(t.GetExpiresMs()) }},
			{name: "created", head: "CREATED", wide: true, cell: func(t token) string { return dash(stamp(t.GetCreatedMs())) }, raw: func(t token) string { return stamp(t.GetCreatedMs()) }},
			{name: "by", head: "BY", wide: true, cell: func(t token) string { return dash(t.GetIssuedBy()) }, raw: token.GetIssuedBy},
		},
	}
}

// expiry says when something ends, as seen from now.
func (a *app) expiry(ms int64) string {
	left := ms - a.now().UnixMilli()
	switch {
	case ms == 0:
		return "never"
	case left <= 0:
		return span(-left) + " ago"
	}
	return "in " + span(left)
}

func tokenRevokeVerb(a *app) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "revoke NAME|ID",
		Short: "End a token at once, or all tokens of a person",
		Long: "Revoke a token, or all tokens of a person. Within two seconds every server refuses\n" +
			"them and ends their open calls. The person's jobs stay.",
		Example: "  sluice token revoke bob",
		Args:    arguments("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.agreed(cmd.Context(), yes, fmt.Sprintf("Revoke %s?", clean(args[0])))
			if err != nil {
				return err
			}
			defer c.Close()
			r, err := c.RevokeToken(cmd.Context(), &sluicev1.RevokeTokenRequest{Name: args[0]})
			if err != nil {
				return err
			}
			if !a.forPeople() {
				return tokenList(a).show(a, r.GetTokens())
			}
			for _, t := range r.GetTokens() {
				fmt.Fprintf(a.out, "token %s of %s is good no more\n", t.GetId(), clean(dash(t.GetName())))
			}
			return nil
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}
