package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

func policyVerb(a *app) *cobra.Command {
	return a.operator(noun("policy", "Read, plan and change policy documents", policyApplyVerb(a), policyPlanVerb(a), policyDiffVerb(a), policyGetVerb(a), policyDeleteVerb(a), policyProposalsVerb(a), policyApproveVerb(a), policyRejectVerb(a), policyRevertVerb(a), policyRestoreVerb(a), policyFieldsVerb(a), policyDaysVerb(a)))
}

func policyGetVerb(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "get [KIND[/NAME]]",
		Short: "List policy documents, or print one as written",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usagef("%s: %q is one argument too many", cmd.CommandPath(), args[1]).Hint("%s", cmd.UseLine())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.policyGet(cmd.Context(), strings.Join(args, ""), cmd.Flags().Changed("output"))
		},
	}
	a.addListFlags(cmd)
	return cmd
}

func (a *app) policyGet(ctx context.Context, what string, formatGiven bool) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	kind, name, one := strings.Cut(canonical(what), "/")
	resp, err := c.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{Kind: kind, Name: name})
	if err != nil {
		return err
	}
	for _, problem := range resp.GetInvalid() {
		fmt.Fprintf(a.err, "warning: %s\n", clean(problem))
	}
	if one && len(resp.GetPolicies()) == 0 {
		return workload.Errorf(workload.NotFound, "there is no policy %s", what).Hint("sluice policy get")
	}
	// Documents are printed as they were written, so that what get prints is
	// what apply takes.
	if a.view.format == "yaml" || one && !formatGiven && a.forPeople() {
		for i, p := range resp.GetPolicies() {
			if i > 0 {
				fmt.Fprintln(a.out, "---")
			}
			fmt.Fprintln(a.out, strings.TrimRight(p.GetYaml(), "\n"))
		}
		return nil
	}
	if one && a.view.format != "csv" {
		return showOne(a, resp.GetPolicies()[0], policyKey, func(p *sluicev1.Policy) { _ = a.policyList().show(a, []*sluicev1.Policy{p}) })
	}
	return a.policyList().show(a, resp.GetPolicies())
}

// canonical gives a kind its capitals. A kind that this program does not know
// is left to the server, which may be newer.
func canonical(what string) string {
	kind, name, one := strings.Cut(what, "/")
	for _, k := range config.Kinds {
		if strings.EqualFold(kind, string(k)) {
			kind = string(k)
		}
	}
	if one {
		return kind + "/" + name
	}
	return kind
}

func policyKey(p *sluicev1.Policy) string { return p.GetKind() + "/" + p.GetName() }

func (a *app) policyList() list[*sluicev1.Policy] {
	type policy = *sluicev1.Policy
	return list[policy]{
		noun: "policy documents",
		name: policyKey,
		columns: []column[policy]{
			{name: "kind", head: "KIND", cell: policy.GetKind},
			{name: "name", head: "NAME", cell: policy.GetName},
			{name: "revision", head: "REVISION", num: policy.GetRevision, cell: func(p policy) string { return strconv.FormatInt(p.GetRevision(), 10) }},
			{name: "when", head: "WHEN", cell: func(p policy) string {
				switch {
				case p.GetEndedMs() != 0:
					return "ended " + a.at(p.GetEndedMs())
				case p.GetBeginsMs() != 0:
					return "next " + a.at(p.GetBeginsMs())
				}
				return ""
			}},
		},
	}
}

// edit is a change of policy before it is made.
type edit struct {
	file     string // by which the server calls the document
	document string
	delete   []string

	from  fileFlags
	joint *joint // where the document was made of several files
}

func (a *app) readEdit(cmd *cobra.Command, f fileFlags) (edit, error) {
	sources, err := f.read(a, cmd)
	if err != nil {
		return edit{}, err
	}
	if len(sources) == 1 {
		return edit{file: sources[0].name, document: sources[0].text, from: f}, nil
	}
	name := "policy"
	if len(f.names) == 1 {
		name = f.names[0]
	}
	j, err := joinSources(name, sources)
	if err != nil {
		return edit{}, err
	}
	return edit{file: name, document: j.text.String(), from: f, joint: j}, nil
}

// told names the places of a server's answer as the person knows them.
func (e edit) told(err error) error {
	if err == nil || e.joint == nil {
		return err
	}
	return e.joint.told(err)
}

func policyPlanVerb(a *app) *cobra.Command {
	var files fileFlags
	var exitCode bool
	var period variantFlags
	cmd := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Preview a change of policy: moves, cost, displaced work",
		Long:  "Preview a change of policy: moves, cost, displaced work.\n\n" + filesHelp,
		Args:  onlyFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if period.given(cmd) {
				return a.comparePolicies(cmd, files, period)
			}
			return a.policyPlan(cmd, files, exitCode, func(e edit, p *sluicev1.PolicyPlan) { a.showPlan(e, p, true) })
		},
	}
	files.addWithPrune(cmd)
	period.add(cmd)
	cmd.Flags().BoolVar(&exitCode, "exit-code", false, "exit 9 if anything would change")
	return cmd
}

func policyDiffVerb(a *app) *cobra.Command {
	var files fileFlags
	var exitCode bool
	cmd := &cobra.Command{
		Use:   "diff -f FILE",
		Short: "Show which documents and fields differ from the policy in force",
		Long:  "Show which documents and fields differ from the policy in force, and what that costs.\n\n" + filesHelp,
		Args:  onlyFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.policyPlan(cmd, files, exitCode, func(_ edit, p *sluicev1.PolicyPlan) {
				a.showChanges(p.GetChanges())
				if len(p.GetChanges()) > 0 {
					fmt.Fprintln(a.out, "costs "+clean(costWords(p, p.GetCurrency())))
				}
			})
		},
	}
	files.addWithPrune(cmd)
	cmd.Flags().BoolVar(&exitCode, "exit-code", false, "exit 9 if anything differs")
	return cmd
}

func (a *app) policyPlan(cmd *cobra.Command, files fileFlags, exitCode bool, show func(edit, *sluicev1.PolicyPlan)) error {
	e, err := a.readEdit(cmd, files)
	if err != nil {
		return err
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	p, err := a.plan(cmd.Context(), c, e)
	if err != nil {
		return err
	}
	name := func(p *sluicev1.PolicyPlan) string { return changedNames(p.GetChanges()) }
	if err := showOne(a, p, name, func(p *sluicev1.PolicyPlan) {
		show(e, p)
		a.showAbsent(e, p.GetAbsent())
	}); err != nil {
		return err
	}
	if exitCode && len(p.GetChanges()) > 0 {
		return &cli.Exit{Code: cli.ExitChanges}
	}
	return nil
}

func changedNames(changes []*sluicev1.PolicyChange) string {
	names := make([]string, len(changes))
	for i, ch := range changes {
		names[i] = ch.GetKind() + "/" + ch.GetName()
	}
	return strings.Join(names, "\n")
}

func (a *app) plan(ctx context.Context, c *client.Client, e edit) (*sluicev1.PolicyPlan, error) {
	p, err := c.PlanPolicy(ctx, &sluicev1.PlanPolicyRequest{Document: e.document, File: e.file, Delete: e.delete, Prune: e.from.prune})
	if err == nil && e.from.prune && !p.GetPruned() {
		return nil, workload.Errorf(workload.Conflict, "the server is older than this program, and cannot prune").Hint("upgrade it, or use sluice policy delete")
	}
	return p, e.told(err)
}

// showAbsent names the documents that stay in force although the files lack them. A single
// file is rarely meant as the whole policy, unless it has a Rig: a pool whose line was deleted
// there would otherwise stay in force unnoticed.
func (a *app) showAbsent(e edit, absent []string) {
	if !e.from.prune && !e.from.hasFolder() && !config.HasRig([]byte(e.document)) {
		return
	}
	var documents, orders []string
	for _, key := range absent {
		if strings.HasPrefix(key, string(config.KindOverride)+"/") {
			orders = append(orders, key)
		} else {
			documents = append(documents, key)
		}
	}
	if len(documents) > 0 {
		fmt.Fprintf(a.err, "in force, but not in the files (--prune removes them): %s\n", clean(strings.Join(documents, ", ")))
	}
	if len(orders) > 0 {
		fmt.Fprintf(a.err, "orders in force, but not in the files (--prune leaves them): %s\n", clean(strings.Join(orders, ", ")))
	}
}

type applyOptions struct {
	yes        bool
	checkIndex int64
	comment    string
}

func (o *applyOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask")
	cmd.Flags().Int64Var(&o.checkIndex, "check-index", 0, "refuse if the policy is not at this revision, as plan printed it")
	cmd.Flags().StringVarP(&o.comment, "comment", "m", "", "why, for the record")
}

func policyApplyVerb(a *app) *cobra.Command {
	var files fileFlags
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "apply -f FILE",
		Short: "Put documents in force; on a terminal shows the plan and asks",
		Long:  "Put documents in force. On a terminal the plan is shown first, and you are asked.\n\n" + filesHelp,
		Args:  onlyFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			e, err := a.readEdit(cmd, files)
			if err != nil {
				return err
			}
			return a.apply(cmd.Context(), e, o, "Apply?")
		},
	}
	files.addWithPrune(cmd)
	o.addFlags(cmd)
	return cmd
}

func policyDeleteVerb(a *app) *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:     "delete KIND/NAME",
		Aliases: []string{"rm"},
		Short:   "Take a document out of force; on a terminal shows the plan and asks",
		Args:    arguments("KIND/NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if kind, name, ok := strings.Cut(args[0], "/"); !ok || kind == "" || name == "" {
				return usagef("%q is not of the form KIND/NAME", args[0]).Hint("sluice policy get lists the documents")
			}
			return a.apply(cmd.Context(), edit{delete: []string{canonical(args[0])}}, o, "Delete?")
		},
	}
	o.addFlags(cmd)
	return cmd
}

// apply makes an edit. A person sees the plan first and is asked, and then
// exactly what was shown is applied: the plan's revision is checked.
func (a *app) apply(ctx context.Context, e edit, o applyOptions, question string) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	if a.outTTY && a.errTTY {
		p, err := a.plan(ctx, c, e)
		if err != nil {
			return err
		}
		out := a.out
		a.out = a.err // the plan is for the person; the answer for the pipe
		a.showPlan(e, p, false)
		a.showAbsent(e, p.GetAbsent())
		a.out = out
		if len(p.GetChanges()) == 0 {
			return nil
		}
		if !o.yes && !slices.Contains(e.from.names, "-") {
			if err := a.confirm(ctx, question); err != nil {
				return err
			}
		}
		if o.checkIndex == 0 {
			o.checkIndex = p.GetCheckIndex()
		}
	} else if e.from.prune { // an older server would apply the files and prune nothing
		if _, err := a.plan(ctx, c, e); err != nil {
			return err
		}
	}
	resp, err := c.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{
		Document: e.document, File: e.file, Delete: e.delete, Prune: e.from.prune, CheckIndex: o.checkIndex, Comment: o.comment,
	})
	if err != nil {
		return e.told(err)
	}
	name := func(r *sluicev1.ApplyPolicyResponse) string { return changedNames(r.GetChanges()) }
	return showOne[*sluicev1.ApplyPolicyResponse](a, resp, name, func(r *sluicev1.ApplyPolicyResponse) {
		a.showChanges(r.GetChanges())
		for _, t := range r.GetTargets() {
			fmt.Fprintf(a.out, "target %s: %s\n", clean(t.GetName()), clean(t.GetText()))
		}
		for _, d := range r.GetDates() {
			fmt.Fprintf(a.out, "target %s from %s: %s\n", clean(d.GetTarget()), clean(d.GetDate()), clean(d.GetText()))
		}
		switch {
		case r.GetProposal() != nil: // the note says how it goes on
			fmt.Fprintf(a.out, "proposed as change %s\n", clean(r.GetProposal().GetId()))
		case r.GetRevision() == 0:
			fmt.Fprintln(a.out, "applied") // the notes say the rest
		case len(r.GetChanges()) > 0:
			fmt.Fprintf(a.out, "applied as revision %d\n", r.GetRevision())
		}
		for _, n := range r.GetNotes() {
			fmt.Fprintf(a.out, "note: %s\n", clean(n))
		}
		if !a.outTTY || !a.errTTY { // else the plan has named them
			a.showAbsent(e, r.GetAbsent())
		}
	})
}
