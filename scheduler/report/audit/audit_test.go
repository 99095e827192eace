package audit

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const now = workload.Instant(1_790_000_000_000)

// world applies commands as a server does, and keeps what people changed.
type world struct {
	t *testing.T
	s *state.State
}

func (w world) do(c state.Command) string {
	w.t.Helper()
	c.Version, c.Wall, c.At = state.SchemaVersion, now, now
	if c.Actor == "" {
		c.Actor, c.Via = "ann", state.Via{From: "192.0.2.7", Client: "cli"}
	}
	tell := Watch(w.s, c)
	var lines []string
	for i, e := range tell(w.s.Apply(w.s.Index+1, c)) {
		if e.Index != w.s.Index || e.Part != i || e.At != now {
			w.t.Errorf("%+v is not entry %d.%d", e, w.s.Index, i)
		}
		text := fmt.Sprintf("%s@%s/%s %s %s/%s", e.Actor, e.From, e.Client, e.What, e.Kind, e.Name)
		for _, f := range e.Fields {
			text += fmt.Sprintf(" [%s: %s -> %s]", f.Name, f.Before, f.After)
		}
		if e.Why != "" {
			text += " because " + e.Why
		}
		lines = append(lines, text)
	}
	return strings.Join(lines, "\n")
}

func policy(t *testing.T, text string) *config.Set {
	t.Helper()
	docs, err := config.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return config.NewSet(docs...)
}

const feed = "kind: Feed\nname: power\nunit: USD/MWh\nsources: [{url: \"https://ann:s3cret-word@prices.example/day?zone=DE&api_key=s3cret-key\"}]\n"

// Each change has one entry, with who, from where, before, after and why; what changed
// nothing has none, and no entry has a secret in it.
func TestEveryChangeHasOneEntry(t *testing.T) {
	w := world{t, state.New()}
	device := workload.Device{ID: "n1/0", UUID: "u", Model: "RTX 3080", Kind: workload.GPU, Health: workload.InQuarantine, Code: "xid-79"}
	other := workload.Device{ID: "n1/1", UUID: "v", Model: "RTX 3080", Kind: workload.GPU, Health: workload.Healthy}
	third := workload.Device{ID: "n1/2", UUID: "w", Model: "RTX 3080", Kind: workload.GPU, Health: workload.Healthy}
	spec := workload.Spec{Name: "train", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"python", "--password=s3cret-word"}}}
	wider := spec
	wider.Gang.GPUs, wider.Run.Env = 2, map[string]string{"KEY": "s3cret-word"}
	site := "kind: Site\nname: north\nzone: UTC\npower: {cap: 1MW}\n"
	words := func(key config.Key) []config.Word {
		return []config.Word{{Key: key, Actor: "bob", Comment: "new contract", From: "192.0.2.8", Client: "page"}}
	}
	cold := &config.Override{Freeze: true, Reason: "prices look wrong"}
	me := "ann@192.0.2.7/cli "
	for _, c := range []struct {
		what string
		do   state.Command
		want string
	}{
		{"a policy, by hand", state.Command{Actor: "scheduler", Policy: &state.PolicyChanged{Revision: 1, Documents: policy(t, site)}}, "@/ added Site/north [zone:  -> UTC] [power.cap:  -> 1MW]"},
		{"by a person", state.Command{Actor: "scheduler", Policy: &state.PolicyChanged{Revision: 2, Documents: policy(t, strings.Replace(site, "1MW", "2MW", 1)), Words: words(config.Key{Kind: "Site", Name: "north"})}},
			"bob@192.0.2.8/page changed Site/north [power.cap: 1MW -> 2MW] because new contract"},
		{"the same again", state.Command{Actor: "scheduler", Policy: &state.PolicyChanged{Revision: 3, Documents: policy(t, strings.Replace(site, "1MW", "2MW", 1))}}, ""},
		{"an order", state.Command{Orders: &state.OrdersGiven{Orders: []state.GivenOrder{{Name: "stop", Override: cold}}}}, me + "added Override/stop [freeze:  -> true] [reason:  -> prices look wrong] because prices look wrong"},
		{"taken back", state.Command{Orders: &state.OrdersGiven{Orders: []state.GivenOrder{{Name: "stop"}}, Comment: "all well"}}, me + "removed Override/stop [freeze: true -> ] [reason: prices look wrong -> ] because all well"},
		{"a join token", state.Command{Token: &state.TokenIssued{ID: "t1", Hash: "h", Role: "agent", Expires: now + 1, By: "ann"}}, me + "issued token/t1 [id:  -> t1] [lets in:  -> one node] [expires:  -> 2026-09-21T14:13:20Z]"},
		{"a node enrols", state.Command{Actor: "node/n1", Consume: &state.TokenConsumed{ID: "t1", Hash: "h", Name: "n1"}}, "node/n1@/ enrolled node/n1 [token:  -> t1] [issued by:  -> ann]"},
		{"and comes", state.Command{Actor: "node/n1", Node: &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Devices: []workload.Device{device, other, third}}}, "node/n1@/ joined node/n1 [site:  -> north] [devices:  -> 3]"},
		{"again", state.Command{Actor: "node/n1", Node: &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Devices: []workload.Device{device, other, third}}}, ""},
		{"a device is released", state.Command{Release: &state.DeviceReleased{Device: "n1/0", Because: "new riser"}}, me + "released device/n1/0 [health: quarantined xid-79 -> ] because new riser"},
		{"a job", state.Command{Submit: &state.JobSubmitted{Spec: spec}}, me + "submitted job/1 [name:  -> train] [tenant:  -> default] [gpus:  -> 1]"},
		{"is changed", state.Command{Changed: &state.JobChanged{Job: 1, Spec: wider}}, me + "changed job/1 [gang.gpus: 1 -> 2] [run:  -> changed]"},
		{"is held", state.Command{Steer: &state.JobSteered{Job: 1, Hold: true}}, me + "held job/1 [phase: queued -> held]"},
		{"is cancelled", state.Command{Cancel: &state.JobCancelled{Job: 1}}, me + "cancelled job/1 [phase: held -> cancelled]"},
		{"once more", state.Command{Cancel: &state.JobCancelled{Job: 77}}, ""},
		{"a person", state.Command{Bearer: &state.BearerIssued{ID: "b1", Hash: "s3cret-hash", Name: "bob", Roles: []string{"viewer"}}}, me + "issued token/bob [id:  -> b1] [roles:  -> viewer] [expires:  -> never]"},
		{"an admin", state.Command{Bearer: &state.BearerIssued{ID: "b2", Name: "eve", Roles: []string{"admin"}, Tenant: "", Expires: now + 1}}, me + "issued token/eve [id:  -> b2] [roles:  -> admin] [expires:  -> 2026-09-21T14:13:20Z]"},
		{"bob goes", state.Command{Revoke: &state.TokensRevoked{Person: "bob"}}, me + "revoked token/bob [id: b1 -> ] [roles: viewer -> ] [expires: never -> ]"},
		{"a secret", state.Command{Secret: &state.SecretChanged{Name: "hf", Tenant: "default", Sealed: []byte("s3cret")}}, me + "set secret/hf [tenant:  -> default] [version:  -> 1]"},
		{"is sealed anew", state.Command{Secret: &state.SecretChanged{Name: "hf", Tenant: "default", Sealed: []byte("s3cret"), Over: 1}}, me + "sealed anew secret/hf [tenant:  -> default]"},
		{"goes", state.Command{Secret: &state.SecretChanged{Name: "hf", Tenant: "default"}}, me + "deleted secret/hf [tenant:  -> default] [version: 1 -> ]"},
		{"an incident", state.Command{Taken: &state.IncidentTaken{Key: "node/n1", Note: "on my way"}}, me + "taken incident/node/n1 because on my way"},
		{"a feed with keys", state.Command{Actor: "scheduler", Policy: &state.PolicyChanged{Revision: 4, Documents: policy(t, strings.Replace(site, "1MW", "2MW", 1)+"---\n"+feed), Words: words(config.Key{Kind: "Feed", Name: "power"})}},
			"bob@192.0.2.8/page added Feed/power [sources[0].url:  -> https://ann:***@prices.example/day?zone=DE&api_key=***] [unit:  -> USD/MWh] because new contract"},
		{"the node is shut out", state.Command{Remove: &state.NodeRemoved{Node: "n1", Revoke: true}}, me + "shut out node/n1"},
		{"a backup", state.Command{Noted: &state.DeedNoted{What: "backed up", Kind: "cluster", Name: "c1"}}, me + "backed up cluster/c1"},
	} {
		got := w.do(c.do)
		if got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.what, got, c.want)
		}
		if strings.Contains(got, "s3cret") {
			t.Errorf("%s tells a secret: %s", c.what, got)
		}
	}
}

// A document's previous text can be restored, unless that would replace credentials with asterisks.
func TestDocumentBefore(t *testing.T) {
	before, after := policy(t, "kind: Site\nname: north\nzone: UTC\npower: {cap: 1MW}\n---\n"+feed), config.NewSet()
	for _, e := range describeDocuments(before, after, nil, "") {
		switch {
		case e.Kind == "Feed" && e.Document != "":
			t.Errorf("%s", e.Document)
		case e.Kind == "Site" && !policy(t, e.Document).Equal(before.With(config.Edit{Delete: &config.Key{Kind: "Feed", Name: "power"}})):
			t.Errorf("%s", e.Document)
		}
	}
}

// A new kind of command must declare whether it is audited.
func TestEveryKindIsToldOrNobodys(t *testing.T) {
	nobodys := []string{"Files", "Clone", "Quotes", "Devices", "Silent", "Lost", "Events", "Saved", "Plan", "Summed", "Raise", "Stored", "Priced", "Earned", "Shadow", "Targets", "Incidents", "Drew", "Handed", "Metered", "Turns", "Readings", "Avoided", "Tried", "Unwatched", "Scaled", "Readiness", "Work"}
	for f := range reflect.TypeFor[state.Command]().Fields() {
		if f.Type.Kind() != reflect.Pointer {
			continue
		}
		var c state.Command
		reflect.ValueOf(&c).Elem().FieldByIndex(f.Index).Set(reflect.New(f.Type.Elem()))
		if c.Data != nil { // Only some of its forms come from people.
			c.Data.Delete = &state.SetDeleted{}
		}
		if told := describer(state.New(), c) != nil; told == strings.Contains(" "+strings.Join(nobodys, " ")+" ", " "+f.Name+" ") {
			t.Errorf("%s: told %v", f.Name, told)
		}
	}
}
