package client

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestAnInvitationConnectsAndKeepsOtherContexts(t *testing.T) {
	t.Parallel()
	s, home := serve(t), t.TempDir()
	env := func(name string) string { return map[string]string{"XDG_CONFIG_HOME": home}[name] }
	path := filepath.Join(home, "sluice", "config.yaml")
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("current: old\ncontexts:\n  # the lab\n  old:\n    addr: lab:7070\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	sent, err := NewInvitation([]string{s.addr}, s.ca, "secret")
	if err != nil {
		t.Fatal(err)
	}
	text := sent.Text()
	for cut := range len(text) {
		if _, err := ParseInvitation(text[:cut]); err == nil {
			t.Fatalf("got no error for the first %d of %d characters, want one", cut, len(text))
		}
	}
	in, err := ParseInvitation("sluice login " + text[:70] + "\r\n " + text[70:])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := in.Save(env, ""); err != nil {
		t.Fatal(err)
	}
	saved, err := Settings{}.Resolve(env)
	if err != nil || saved.Token != "secret" {
		t.Fatalf("got %+v, %v, want the invitation's token", saved, err)
	}
	for _, config := range []Config{in.Config(), saved} {
		if _, err := dial(t, config).GetMembers(t.Context(), &sluicev1.GetMembersRequest{}); err != nil {
			t.Errorf("got %v, want an answer", err)
		}
	}
	if old, err := (Settings{Context: "old"}).Resolve(env); err != nil || old.Token != "" || old.Addresses[0] != "lab:7070" {
		t.Errorf("got %+v, %v, want the old context without the new token", old, err)
	}
	if got, _ := os.ReadFile(path); !strings.Contains(string(got), "# the lab") {
		t.Errorf("got the file\n%swant its comment kept", got)
	}
}

func FuzzParseInvitation(f *testing.F) {
	f.Add(Invitation{Addresses: []string{"s1:7070", "[::1]:1"}, Token: "t"}.Text())
	f.Fuzz(func(t *testing.T, text string) {
		in, err := ParseInvitation(text)
		if err != nil {
			return
		}
		if again, err := ParseInvitation(in.Text()); err != nil || again.Text() != in.Text() {
			t.Errorf("got %v, %v, want %v", again, err, in)
		}
	})
}
