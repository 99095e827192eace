package api

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) ListPolicies(_ context.Context, req *sluicev1.ListPoliciesRequest) (*sluicev1.ListPoliciesResponse, error) {
	m, err := o.listPolicies(req)
	return answer(o, "ListPolicies", m, err)
}

func (o *operator) listPolicies(req *sluicev1.ListPoliciesRequest) (*sluicev1.ListPoliciesResponse, error) {
	v := o.core.View()
	kind, name := req.GetKind(), req.GetName()
	if kind != "" && !slices.ContainsFunc(config.Kinds, func(k config.Kind) bool { return strings.EqualFold(string(k), kind) }) {
		_, err := config.ParseKey(kind + "/x") // says which kinds there are
		return nil, workload.Errorf(workload.Invalid, "kind: there is no kind of policy named %.40q", kind).Hint("%s", workload.NextOf(err))
	}
	m := &sluicev1.ListPoliciesResponse{Revision: v.Edition().Number(), BindingsRequired: v.Rules().RequiresBindings()}
	now, _ := o.clock(v)
	docs := slices.Collect(v.Policy.All())
	// An implied document is shown only to who names it, so a whole policy can be applied again.
	if key, err := config.ParseKey(kind + "/" + name); err == nil {
		if d, _ := v.Policy.Lookup(key); d.ImpliedBy != "" {
			docs = append(docs, d)
		}
	}
	for _, d := range docs {
		if (kind == "" || strings.EqualFold(string(d.Kind), kind)) && (name == "" || d.Name == name) {
			ended, begins := term(v.Policy, d, now)
			m.Policies = append(m.Policies, &sluicev1.Policy{Kind: string(d.Kind), Name: d.Name, Yaml: d.ImpliedNote() + string(config.Render(d)), Revision: m.Revision,
				EndedMs: int64(ended), BeginsMs: int64(begins)})
		}
	}
	_, _, invalid := o.core.PolicyState()
	for _, i := range invalid {
		m.Invalid = append(m.Invalid, i.String())
	}
	if name != "" && len(m.Policies) == 0 {
		return nil, workload.Errorf(workload.NotFound, "there is no policy document %s%.100s", keyPrefix(kind), name).Hint("sluice policy get")
	}
	return m, nil
}

func keyPrefix(kind string) string {
	if kind == "" {
		return "named "
	}
	return kind + "/"
}

// change is an edit that has been found possible on a view.
type change struct {
	edits []config.Edit
	kinds []string
	after *config.Set
	diff  []config.Change
	notes []string // what is stored though nothing acts on it
}

// readChange parses an edit and checks the policy that it would make. Nothing is
// stored.
func readChange(v *state.View, file, document string, remove []string) (change, error) {
	if file == "" {
		file = "policy"
	}
	var c change
	if strings.TrimSpace(document) != "" || len(remove) == 0 {
		docs, err := config.Parse(file, []byte(document))
		if err != nil {
			return c, err
		}
		for i, d := range docs {
			if text := planner.Unsupported(d); text != "" {
				at := config.Locate(file, []byte(document), d.Key(), "", text)
				return c, workload.Errorf(workload.Invalid, "%s", cmp.Or(at, error(workload.Errorf(workload.Invalid, "%s: %s: %s", file, d.Key(), text))))
			}
			if keys := planner.NotActedOn(d); len(keys) > 0 {
				c.notes = append(c.notes, d.Key().String()+": stored, but this version does not act on "+strings.Join(keys, ", "))
			}
			if _, keys := d.ForVersion4(); v.AtVersion4() && len(keys) > 0 {
				c.notes = append(c.notes, d.Key().String()+": "+strings.Join(keys, ", ")+" will count after sluice cluster raise")
			}
			c.edits = append(c.edits, config.Edit{Put: &docs[i]})
			c.kinds = append(c.kinds, string(d.Kind))
		}
	}
	for _, text := range remove {
		key, err := config.ParseKey(text)
		if err != nil {
			return c, err
		}
		if d, _ := v.Policy.Lookup(key); d.ImpliedBy != "" {
			return c, workload.Errorf(workload.Invalid, "%s is not written: Prices/%s implies it", key, d.ImpliedBy).Hint("take its coin out of that document")
		}
		if _, ok := v.Policy.Get(key); !ok {
			return c, workload.Errorf(workload.NotFound, "there is no policy document %s", key).Hint("sluice policy get")
		}
		c.edits = append(c.edits, config.Edit{Delete: &key})
		c.kinds = append(c.kinds, string(key.Kind))
	}
	c.keepContracts(v)
	c.after = v.Policy.With(c.edits...)
	c.diff = config.Diff(v.Policy, c.after)
	c.notes = append(c.notes, config.Unmatched(c.after, c.edits)...)
	if err := c.check(v.Policy, file, document); err != nil {
		return c, err
	}
	if err := c.checkShadow(v, file, document); err != nil {
		return c, err
	}
	c.noteCalls(v.At)
	return c, c.checkTargets(v, file, document)
}

// readable refuses documents that would wait in the policy store until then.
func (c change) readable(v *state.View) error {
	if needs := (state.Command{Policy: &state.PolicyChanged{Documents: c.after}}).Needs(); needs > v.Agreed() {
		return part.Unraised(needs, v.Agreed())
	}
	return nil
}

// check reports what the edit would break: faults of the documents it touches,
// and those that others would only then have.
func (c change) check(before *config.Set, file, document string) error {
	touched := map[config.Key]bool{}
	for _, e := range c.edits {
		touched[e.Key()] = true
	}
	old := map[config.Issue]bool{}
	for _, i := range config.Validate(before) {
		old[i] = true
	}
	var texts []string
	next := ""
	for _, i := range config.Validate(c.after) {
		if touched[i.Document] || !old[i] {
			text := file + ": " + i.String()
			if at := config.Locate(file, []byte(document), i.Document, i.Path, i.Text); at != nil {
				text = at.Error()
			}
			texts = append(texts, text)
			if next == "" {
				next = i.Next
			}
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return workload.Errorf(workload.Invalid, "%s", strings.Join(texts, "\n")).Hint("%s", next)
}

var changeWords = map[config.Op]string{config.Added: "added", config.Changed: "changed", config.Removed: "removed"}

func (c change) messages() []*sluicev1.PolicyChange {
	out := make([]*sluicev1.PolicyChange, len(c.diff))
	for i, d := range c.diff {
		out[i] = &sluicev1.PolicyChange{Kind: string(d.Key.Kind), Name: d.Key.Name, What: changeWords[d.Op]}
		if d.Op == config.Removed {
			continue // that it is gone says all
		}
		for _, f := range d.Fields {
			out[i].Fields = append(out[i].Fields, fieldText(f))
		}
	}
	return out
}

func fieldText(f config.FieldChange) string {
	switch {
	case f.Old == "":
		return f.Path + " " + f.New
	case f.New == "":
		return f.Path + " " + f.Old + " -> none"
	}
	return f.Path + " " + f.Old + " -> " + f.New
}

func (o *operator) PlanPolicy(ctx context.Context, req *sluicev1.PlanPolicyRequest) (*sluicev1.PolicyPlan, error) {
	m, err := o.planPolicy(ctx, req)
	return answer(o, "PlanPolicy", m, err)
}

func (o *operator) planPolicy(ctx context.Context, req *sluicev1.PlanPolicyRequest) (*sluicev1.PolicyPlan, error) {
	v := o.core.View()
	c, _, err := readEdit(v, req)
	if err == nil {
		err = o.oneCurrency(v, c.after)
	}
	if err != nil {
		return nil, err
	}
	m, err := o.preview(ctx, v, c)
	if err != nil {
		return nil, err
	}
	m.Absent, m.Pruned = c.absent(), req.GetPrune()
	return m, o.priceDays(ctx, v, c, m)
}

// preview decides with a change and without.
func (o *operator) preview(ctx context.Context, v *state.View, c change) (*sluicev1.PolicyPlan, error) {
	done, err := o.solve(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	c.notes = append(slices.Clip(c.notes), c.rightsNotes(v, identity.CallerFrom(ctx))...)
	now, wall := o.clock(v)
	ahead, notes := o.readAhead(ctx, v, c, now)
	p := planner.PlanChange(v, c.after, ahead, now, wall)
	m := &sluicev1.PolicyPlan{CheckIndex: v.Edition().Number(), Changes: c.messages(), Notes: slices.Concat(c.notes, o.priceNotes(ctx, v, c, now), notes), CostMicroPerHour: int64(p.Cost.Rate), PlanCostMicroPerHour: int64(p.Cost.Rate),
		BelowResolution: p.Cost.Unclear, Targets: targets(p.Targets, c.after), Dates: targetDates(p.Dates, c.after), Currency: c.after.Cluster().Currency,
		MovedDevices: int64(p.MovedDevices), AnywayDevices: int64(p.AnywayDevices), Before: perHour(p.Before.Money()), After: perHour(p.After.Money())}
	for _, site := range p.Cost.Unpriced {
		m.Unpriced = append(m.Unpriced, string(site))
	}
	for _, mv := range p.Moves {
		m.Moves = append(m.Moves, &sluicev1.PlannedMove{Devices: int64(mv.Devices), From: mv.From.String(), To: mv.To.String(), Model: string(mv.Model)})
	}
	for _, id := range p.Displaced {
		m.Displaced = append(m.Displaced, id.String())
	}
	o.previews.note(c.digest(v.Policy), m)
	return m, nil
}

// may says whether a caller may make the change: operators of a site may change that site
// and what is ordered there.
func (c change) may(v *state.View, caller identity.Caller) error {
	err := identity.MayApply(caller, c.kinds)
	if err == nil || len(caller.Sites) == 0 {
		return err
	}
	for _, e := range c.edits {
		before, was := v.Policy.Get(e.Key())
		after, is := c.after.Get(e.Key())
		for _, d := range []struct {
			config.Document
			there bool
		}{{before, was}, {after, is}} {
			if d.there && !caller.Operates(siteOf(v, d.Document)) {
				return workload.Errorf(workload.Denied, "%s may not change %s: it is not of site %s alone", caller.Actor(), e.Key(), caller.Sites[0]).
					Hint("operators of a site change its Site document and orders (Override) whose scope names the site, or a node or device of it")
			}
		}
	}
	return nil
}

// siteOf is the site that a document is about alone; empty: there is none.
func siteOf(v *state.View, d config.Document) workload.SiteName {
	switch {
	case d.Site != nil:
		return workload.SiteName(d.Name)
	case d.Override == nil || d.Override.Scope == nil:
		return ""
	}
	switch s := d.Override.Scope; {
	case s.Site != "":
		return s.Site
	case s.Node != "":
		return v.Nodes.At(s.Node).Site
	default:
		return v.Devices.At(s.Device).Site
	}
}

func (o *operator) ApplyPolicy(ctx context.Context, req *sluicev1.ApplyPolicyRequest) (*sluicev1.ApplyPolicyResponse, error) {
	m, err := o.applyPolicy(ctx, req)
	return answer(o, "ApplyPolicy", m, err)
}

func (o *operator) applyPolicy(ctx context.Context, req *sluicev1.ApplyPolicyRequest) (*sluicev1.ApplyPolicyResponse, error) {
	v, err := o.newest(ctx)
	if err != nil {
		return nil, err
	}
	c, remove, err := readEdit(v, req)
	if err == nil {
		err = o.oneCurrency(v, c.after)
	}
	if err != nil {
		return nil, err
	}
	caller := identity.CallerFrom(ctx)
	if err := c.may(v, caller); err != nil {
		return nil, err
	}
	if err := c.readable(v); err != nil {
		return nil, err
	}
	if c.rebinds(v) {
		if err := identity.MayBind(caller, v.Ruling(c.after)); err != nil {
			return nil, err
		}
		c.notes = append(c.notes, c.rightsNotes(v, caller)...)
	}
	check := req.GetCheckIndex()
	switch {
	case check < 0:
		return nil, workload.Errorf(workload.Invalid, "check_index: must not be negative; 0 accepts any revision")
	case check != 0 && check != v.Edition().Number():
		return nil, state.Overtaken(check)
	}
	now, _ := o.clock(v)
	m := &sluicev1.ApplyPolicyResponse{Changes: c.messages(), Notes: append(c.notes, o.priceNotes(ctx, v, c, now)...), Absent: c.absent()}
	if c.guarded(v.Policy) {
		req.Delete = remove // the second person approves these removals, and none that come later
		return m, o.propose(ctx, v, c, req, m)
	}
	if err := o.priceTargets(ctx, v, c, m); err != nil {
		return nil, err
	}
	b := config.Batch{Edits: c.edits, Actor: caller.Actor(), From: caller.From, Client: caller.Client, Comment: req.GetComment(), Foreseen: o.previews.of(c.digest(v.Policy))}
	if m.Revision, err = o.putInForce(ctx, v, b, check != 0); err != nil {
		return nil, err
	}
	m.Notes = append(m.Notes, o.unread(ctx, c.edits)...)
	return m, nil
}
