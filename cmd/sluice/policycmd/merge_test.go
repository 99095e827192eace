package policycmd

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func sourcesOf(t *testing.T, texts ...string) []Source {
	t.Helper()
	var list []Source
	for i := 0; i < len(texts); i += 2 {
		list = append(list, Source{File: texts[i], Text: string(command.UnixLines([]byte(texts[i+1]))), fromFolder: true})
	}
	return list
}

// A server speaks of lines of the joined text. What a person is told is what the
// server would say of the file alone.
func TestPlacesOfAJointAreThoseOfItsFiles(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("../../../examples", "policy/*.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var sources []Source
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		sources = append(sources, Source{File: file, Text: string(text)})
	}
	sources = append(sources, sourcesOf(t, "windows.yaml", "\r\n# saved there\r\nkind: Tenant\r\nname: w1\r\n---\r\nkind: Tenant\r\nname: w2", "ended.yaml", "kind: Tenant\nname: e1\n...\nkind: Tenant\nname: e2\n",
		"empty.yaml", "# later\n---\n", "a.json", `{"kind": "Tenant", "name": "j1"}`)...)
	j, err := joinSources("policy", sources)
	if err != nil {
		t.Fatal(err)
	}
	docs, err := config.Parse("policy", []byte(j.text.String()))
	if err != nil {
		t.Fatalf("a server would refuse it: %v", err)
	}
	if len(docs) != len(j.known) || len(docs) < 35 {
		t.Errorf("%d documents of %d", len(docs), len(j.known))
	}
	for _, d := range docs {
		of := j.known[mergeKey{Key: d.Key()}]
		said := config.Locate("policy", []byte(j.text.String()), d.Key(), "name", "is odd")
		want := config.Locate(of.File, []byte(of.Text), d.Key(), "name", "is odd")
		for server, sent := range map[string]*workload.Error{
			"current": workload.JoinFaults(workload.Invalid, said, errors.New("and more")),
			"older":   workload.Errorf(workload.Invalid, "%s\nand more", said),
		} {
			if sent.Faults != nil {
				sent.Text = "any other wording"
			}
			got := j.relocate(wire.FromStatus(wire.ToStatus(sent.Hint("mend it"))))
			if got.Error() != want.Error()+"\nand more" || workload.KindOf(got) != workload.Invalid || workload.NextOf(got) != "mend it" {
				t.Errorf("%s from the %s server: got\n%v\nwant\n%v", d.Key(), server, got, want)
			}
		}
	}
}

func TestFaultsOfSeveralFilesAreToldTogether(t *testing.T) {
	const target = "kind: Target\nname: t\nmeasure: devices\nof: owned\nuse: training\n"
	for _, c := range []struct {
		name    string
		sources []Source
		want    []string // in the error; none: there is none
	}{
		{"each has one", sourcesOf(t, "a.yaml", "kind: Tenant\nname: a\nprice: 1\n", "b.yaml", "kind: Tenant\nname: b\n---\nkind: Tennant\nname: c\n"), []string{`a.yaml:3:1: unknown key "price"`, `b.yaml:4:7: unknown kind "Tennant"`}},
		{"an open bracket is that file's", sourcesOf(t, "a.yaml", "kind: Tenant\nname: a\nusers: [\n", "b.yaml", "kind: Tenant\nname: b\n"), []string{"a.yaml:"}},
		{"two that contradict", sourcesOf(t, "a.yaml", "# one\n"+target+"min: 20%\n", "b.yaml", "kind: Tenant\nname: b\n---\n"+target+"min: 30%\n"),
			[]string{"b.yaml:4:1: a second document named Target/t: it differs from that of a.yaml:2:1 in min"}},
		{"an empty one", sourcesOf(t, "a.yaml", "kind: Tenant\nname: a\n", "b.yaml", ""), []string{"b.yaml:1:1: contains no document"}},
		{"lines of an old Mac", sourcesOf(t, "a.yaml", "kind: Tenant\nname: a\n", "b.yaml", "# b\rkind: Tenant\rname: b\r"), []string{"b.yaml:1:4: has a carriage return"}},
		{"two that agree", sourcesOf(t, "a.yaml", target+"min: 20%\n", "b.yaml", target+"min: 20 %  # the same\n"), nil},
	} {
		j, err := joinSources("policy", c.sources)
		if len(c.want) == 0 {
			if err != nil || strings.Count(j.text.String(), "kind:") != 1 {
				t.Errorf("%s: %v\n%s", c.name, err, &j.text)
			}
			continue
		}
		if workload.KindOf(err) != workload.Invalid {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: no %q in\n%v", c.name, want, err)
			}
		}
	}
}

func TestAProfileInAnotherFileOverridesTheRigs(t *testing.T) {
	j, err := joinSources("all", []Source{
		{File: "card.yaml", Text: "{kind: DeviceProfile, model: RTX 4090, measure: true, idle: 33W}\n"},
		{File: "rig.yaml", Text: config.AboutKind(config.KindRig).Example},
	})
	if err != nil {
		t.Fatal(err)
	}
	docs, err := config.Parse("all", []byte(j.text.String()))
	if got := config.NewSet(docs...).Profile("RTX 4090"); err != nil || got.Idle != 33 {
		t.Errorf("got %+v, %v; want the written 33 W at rest", got, err)
	}
}
