package settings

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
)

// group is a log that commits at once.
type group struct {
	state   *state.State
	servers map[string]*server
	root    byte
}

type server struct {
	*Service
	value part.Setting[string]
}

func (g *group) View() *state.View         { return g.state.View() }
func (g *group) Changed() <-chan struct{}  { return nil }
func (g *group) Started() bool             { return true }
func (g *group) Servers() []raftlog.Server { return make([]raftlog.Server, len(g.servers)) }
func (g *group) Seal() seal.Key            { return seal.NewKey(bytes.Repeat([]byte{g.root}, 32)) }

func (g *group) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	c.Version = c.Needs()
	r := g.state.Apply(g.state.Index+1, c)
	return g.state.Index, r, r.Err()
}

// start starts a server whose flags are PLACE or PLACE:KEY. Each server may have a key of its own.
func (g *group) start(t *testing.T, dir, id, flags string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	s := New(part.Env{Self: id, Dir: dir, Logger: slog.New(slog.DiscardHandler)}, g, g)
	f := Flags[string, string]{Name: "backups", Own: flags, Open: func(kept string) (string, error) { return kept, nil },
		Shared: func(kept string) any { return strings.Split(kept, ":")[0] }}
	if flags != "" {
		f.Kept = &flags
	}
	value, err := Add(s, f)
	if err != nil {
		t.Fatal(err)
	}
	g.servers[id] = &server{s, value}
}

func TestTheFirstBackupHasTheSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &group{state: state.New(), servers: map[string]*server{}}
		g.state.Schema = state.Version12
		g.start(t, t.TempDir(), "s1", "a")
		s, seen := g.servers["s1"], make(chan int)
		go s.After(func(context.Context) error {
			seen <- len(g.View().Settings)
			return nil
		})(t.Context())
		synctest.Wait()
		go s.Run(t.Context())
		if got := <-seen; got != 1 {
			t.Errorf("got %d settings in the log, want 1", got)
		}
	})
}

// A step NAME=FLAGS restarts a server, and NAME!=FLAGS replaces it. want lists the values of s1 and s2.
func TestWhoseFlagsCount(t *testing.T) {
	for _, c := range []struct{ name, steps, want string }{
		{"a server without flags gets the cluster's", "raise s1=a:1 s2=", "a:1 a:1"},
		{"a replaced server removes nothing", "raise s1=a s2= s1!=", "a a"},
		{"a newcomer overrules nothing", "raise s1=a s2=b s2=b", "a a"},
		{"an edit on any server counts", "raise s1=a s2=a s2=b s1=a", "b b"},
		{"added flags are an edit", "raise s1=a s2= s2=b", "b b"},
		{"a new key reaches servers without flags", "raise s1=a:1 s2= s1=a:2", "a:2 a:2"},
		{"a server keeps its own key", "raise s1=a:1 s2=a:2", "a:1 a:2"},
		{"flags removed from one server stay", "raise s1=a s2=a s1=", "a a"},
		{"flags removed from all servers go", "raise s1=a s2=a s1= s2=", " "},
		{"removing overruled flags removes nothing", "raise s1=a s2=b s1!= s2=", "a a"},
		{"the flags of a restored lone server count", "raise s1=a s1!=b s2=", "b b"},
		{"a new authority takes the flags anew", "raise s1=a s2= rekey s1!=b s2!=", "b b"},
		{"each has its own before the raise", "s1=a s2=", "a "},
		{"the raise shares them", "s1=a s2= raise", "a a"},
	} {
		g, dir := &group{state: state.New(), servers: map[string]*server{}}, t.TempDir()
		for step := range strings.FieldsSeq(c.steps) {
			id, flags, _ := strings.Cut(step, "=")
			id, replaced := strings.CutSuffix(id, "!")
			switch {
			case step == "raise":
				g.state.Schema = state.Version12
			case step == "rekey":
				g.root++
				clear(g.servers)
			case replaced:
				if err := os.RemoveAll(filepath.Join(dir, id)); err != nil {
					t.Fatal(err)
				}
				fallthrough
			default:
				g.start(t, filepath.Join(dir, id), id, flags)
			}
			var settled uint64
			for _, id := range []string{"s1", "s2", "s1", "s2", "", "s1", "s2"} {
				if id == "" {
					settled = g.state.Index
				} else if s := g.servers[id]; s != nil {
					if err := s.publish(t.Context()); err != nil {
						t.Fatalf("%s: %v", c.name, err)
					}
				}
			}
			if g.state.Index != settled {
				t.Errorf("%s: the servers go on proposing after %s", c.name, step)
			}
		}
		if got := g.servers["s1"].value.Get() + " " + g.servers["s2"].value.Get(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
