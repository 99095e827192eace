package audit

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// teller notes what a command may change, and returns what tells of it once it has.
func teller(s *state.State, c state.Command) func(state.Result) []Entry {
	switch {
	case c.Policy != nil:
		before := s.Policy
		return func(state.Result) []Entry { return documents(before, s.Policy, c.Policy.Words, "") }
	case c.Orders != nil:
		before := s.Policy
		return func(state.Result) []Entry { return documents(before, s.Policy, nil, c.Orders.Comment) }
	case c.Submit != nil, c.Cancel != nil, c.Steer != nil, c.Changed != nil:
		return jobs(s, c)
	case c.Node != nil, c.Release != nil, c.Fence != nil, c.Remove != nil, c.Server != nil:
		return machines(s, c)
	case c.Drain != nil, c.Resume != nil, c.Serviced != nil, c.Forget != nil:
		return maintenance(s, c)
	case c.Token != nil, c.Consume != nil, c.Bearer != nil, c.Revoke != nil, c.Secret != nil:
		return keys(s, c)
	case c.Closed != nil:
		return told(one("closed", "month", state.MonthName(c.Closed.Month), c.Closed.Note, Field{"digest", "", c.Closed.Digest}))
	case c.Authority != nil && c.Authority.Step == state.AuthorityKept:
		return told(one("changed", "authority", "", "", Field{"key", keepers(s.Authority.Keepers), keepers(c.Authority.Keepers)}))
	case c.Authority != nil:
		return told(one(string(c.Authority.Step), "authority", "", ""))
	case c.Payments != nil:
		return payments(*c.Payments)
	case c.Backdated != nil:
		return backdated(*c.Backdated)
	case c.Taken != nil && c.Taken.Drop:
		return told(one("dropped", "incident", c.Taken.Key, c.Taken.Note))
	case c.Taken != nil:
		return told(one("taken", "incident", c.Taken.Key, c.Taken.Note))
	case c.Proposed != nil, c.Judged != nil:
		return proposals(s, c)
	case c.Placed != nil:
		old := s.Nodes.At(c.Placed.Node)
		return told(one("placed", "node", string(c.Placed.Node), "", Field{"site", string(old.Site), string(c.Placed.Site)}, Field{"hall", string(old.Hall), string(c.Placed.Hall)}))
	case c.Noted != nil:
		return told(one(c.Noted.What, c.Noted.Kind, c.Noted.Name, c.Noted.Why))
	}
	return nil
}

// keepers names the servers that hold the authority's key.
func keepers(servers []string) string {
	if len(servers) == 0 {
		return "on every server"
	}
	return "on " + strings.Join(servers, ", ")
}

func told(entries []Entry) func(state.Result) []Entry {
	return func(state.Result) []Entry { return entries }
}

// payments are named by the files they were read from.
func payments(c state.PaymentsTold) func(state.Result) []Entry {
	counts := map[string]int{}
	for _, p := range c.Payments {
		if p.Kind != ledger.Sent {
			counts[p.File]++
		}
	}
	var entries []Entry
	for _, file := range slices.Sorted(maps.Keys(counts)) {
		entries = append(entries, one("imported", "payments", file, "", Field{"payments", "", strconv.Itoa(counts[file])})...)
	}
	if u := c.Undo; u != nil {
		entries = append(entries, one("taken back", "payments", u.File, u.Because, Field{"import", u.ID, ""})...)
	}
	return told(entries)
}

// backdated names each site and coin that a person had priced anew.
func backdated(c state.TermsBackdated) func(state.Result) []Entry {
	var entries []Entry
	for _, span := range c.Spans {
		entries = append(entries, one("repriced", string(span.Of.Kind), span.Of.Name, c.Because, Field{"from", "", day(span.From)}, Field{"until", "", day(span.Until)}, Field{"tariff", "", c.Tariff})...)
	}
	return told(entries)
}

func jobs(s *state.State, c state.Command) func(state.Result) []Entry {
	switch {
	case c.Submit != nil:
		return func(r state.Result) []Entry {
			spec := c.Submit.Spec.Default()
			fields := []Field{{"name", "", spec.Name}, {"tenant", "", string(spec.Tenant)}, {"gpus", "", strconv.Itoa(spec.Gang.GPUs)}}
			if n := len(c.Submit.Indices); n > 0 {
				fields = append(fields, Field{"jobs", "", strconv.Itoa(n)})
			}
			return one("submitted", "job", r.Job.String(), "", fields...)
		}
	case c.Cancel != nil:
		return cancelled(s, *c.Cancel)
	case c.Steer != nil:
		what, before := c.Steer.Deed(), s.Jobs.At(c.Steer.Job)
		return func(state.Result) []Entry {
			return one(what, "job", before.ID.String(), "", Field{"phase", string(before.Phase), string(s.Jobs.At(before.ID).Phase)})
		}
	}
	before := s.Jobs.At(c.Changed.Job)
	return func(state.Result) []Entry {
		var fields []Field
		run := false
		for _, f := range config.DiffJob(before.Spec.Default(), c.Changed.Spec.Default()) {
			// What a job runs is its people's own, and may name what lets them in.
			if strings.HasPrefix(f.Path, "run") {
				run = true
				continue
			}
			fields = append(fields, Field{f.Path, f.Old, f.New})
		}
		if run {
			fields = append(fields, Field{"run", "", "changed"})
		}
		return one("changed", "job", before.ID.String(), "", fields...)
	}
}

func machines(s *state.State, c state.Command) func(state.Result) []Entry {
	switch {
	case c.Node != nil:
		if s.Nodes.Has(c.Node.Node) {
			return nil // it comes back, as after each restart of its agent
		}
		return told(one("joined", "node", string(c.Node.Node), "", Field{"site", "", string(c.Node.Site)}, Field{"devices", "", strconv.Itoa(len(c.Node.Devices))}))
	case c.Server != nil:
		if _, known := s.Servers[c.Server.ID]; known {
			return nil
		}
		return told(one("joined", "server", c.Server.ID, ""))
	case c.Release != nil:
		d := s.Devices.At(c.Release.Device)
		return told(one("released", "device", string(c.Release.Device), c.Release.Because, Field{"health", strings.TrimSpace(string(d.Health) + " " + d.Code), ""}))
	case c.Fence != nil:
		return told(one("fenced", "node", string(c.Fence.Node), "", Field{"boot", string(c.Fence.Boot), ""}))
	case c.Remove.Revoke:
		return told(one("shut out", "node", string(c.Remove.Node), ""))
	}
	return told(one("removed", "node", string(c.Remove.Node), ""))
}

func keys(s *state.State, c state.Command) func(state.Result) []Entry {
	switch {
	case c.Token != nil:
		return told(one("issued", "token", cmp.Or(c.Token.Name, c.Token.ID), "", Field{"id", "", c.Token.ID}, Field{"lets in", "", "one " + lets(c.Token.Role)}, Field{"expires", "", day(c.Token.Expires)}))
	case c.Consume != nil:
		t := s.Tokens.At(c.Consume.ID)
		return told(one("enrolled", lets(t.Role), c.Consume.Name, "", Field{"token", "", t.ID}, Field{"issued by", "", t.By}))
	case c.Bearer != nil && c.Bearer.Login:
		return told(one("logged in", "person", c.Bearer.Name, "", Field{"groups", "", strings.Join(c.Bearer.Groups, ", ")}, Field{"expires", "", day(c.Bearer.Expires)}))
	case c.Bearer != nil:
		return told(one("issued", "token", c.Bearer.Name, "", bearer(*c.Bearer, false)...))
	case c.Revoke != nil:
		var ended []Entry
		for _, id := range slices.Sorted(maps.Keys(s.Bearers)) {
			if b := s.Bearers[id]; c.Revoke.ID == id || (c.Revoke.Person != "" && c.Revoke.Person == b.Name) {
				ended = append(ended, one("revoked", "token", b.Name, "", bearer(b, true)...)...)
			}
		}
		if t, ok := s.Tokens.Get(c.Revoke.ID); ok {
			ended = append(ended, one("revoked", "token", cmp.Or(t.Name, t.ID), "", Field{"id", t.ID, ""})...)
		}
		return told(ended)
	}
	secret := state.Secret{Name: c.Secret.Name, Tenant: c.Secret.Tenant, Person: c.Secret.Person}
	before := s.Secrets[secret.Key()]
	return func(state.Result) []Entry {
		what, after := "set", s.Secrets[secret.Key()]
		switch {
		case c.Secret.Sealed == nil:
			what = "deleted"
		case c.Secret.Over != 0:
			what = "sealed anew"
		}
		whose := Field{Name: "tenant", After: string(secret.Tenant)}
		if secret.Person != "" {
			whose = Field{Name: "person", After: secret.Person}
		}
		return one(what, "secret", secret.Name, "", whose, Field{"version", version(before), version(after)})
	}
}

// lets is what a join token lets in.
func lets(role string) string {
	if role == "agent" {
		return "node"
	}
	return role
}

func bearer(b state.BearerIssued, before bool) []Field {
	expires := "never"
	if b.Expires != 0 {
		expires = day(b.Expires)
	}
	fields := []Field{{Name: "id", After: b.ID}, {Name: "roles", After: strings.Join(b.Roles, ", ")}, {Name: "tenant", After: string(b.Tenant)}, {Name: "expires", After: expires}}
	for i, f := range fields {
		if before {
			fields[i] = Field{Name: f.Name, Before: f.After}
		}
	}
	return fields
}

func version(s state.Secret) string {
	if s.Version == 0 {
		return ""
	}
	return fmt.Sprint(s.Version)
}

func day(at workload.Instant) string { return at.Time().UTC().Format(time.RFC3339) }
