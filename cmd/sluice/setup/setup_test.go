package setup

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

func TestServers(t *testing.T) {
	for list, want := range map[string]string{
		"s1.example.org,s2.example.org":      "s1 s2",
		"gpu.eu.example.org,gpu.example.org": "s1 s2", // Both would get the same name.
		"10.0.0.1,10.0.0.2,[2001:db8::1]":    "s1 s2 s3",
		"Rack7.example.org,b":                "rack7 b",
		"s1=10.0.0.1,s4=10.0.0.4":            "s1 s4",
		"a_b,c":                              "s1 s2",
	} {
		got, err := Servers(strings.Split(list, ","))
		if err != nil || strings.Join(IDs(got), " ") != want {
			t.Errorf("%s: %v, %v", list, got, err)
		}
	}
	for _, bad := range []string{"", "a,,b", "a b", "a:7070", "a,a", "a=x,a=y", "s2=10.0.0.1,10.0.0.2", "A=b", "https://a"} {
		if got, err := Servers(strings.Split(bad, ",")); err == nil {
			t.Errorf("%q: %v, %v", bad, got, err)
		}
	}
}

// A failed start leaves no authority behind, so the next one works.
func TestInitIsWholeOrNothing(t *testing.T) {
	m := Machine{Root: t.TempDir()}
	c := Cluster{Name: "hall", Admin: "ann", Servers: []Server{{"a", "a.example.org"}, {"b", "b.example.org"}}, Nodes: []string{"b"}, TokenTTL: time.Hour,
		Etcd: Etcd{Endpoints: "https://etcd.example.org:2379", Key: "key", Read: func(string) ([]byte, error) { return nil, fs.ErrPermission }}}
	if _, err := m.Init(c, time.Now()); !errors.Is(err, fs.ErrPermission) {
		t.Fatalf("a key that cannot be read: %v", err)
	}
	c.Etcd.Read = func(string) ([]byte, error) { return []byte("secret"), nil }
	tokens, err := m.Init(c, time.Now())
	if err != nil || len(tokens.Servers) != 1 || tokens.Nodes["b"] == "" || tokens.Nodes["b"] == tokens.Servers["b"] {
		t.Fatalf("%+v, %v", tokens, err)
	}
	if key, err := os.ReadFile(m.rooted("/etc/sluice/etcd.key")); err != nil || string(key) != "secret" {
		t.Errorf("the copy of the key: %q, %v", key, err)
	}
	if _, err := os.Stat(m.rooted(EtcdSettings)); err == nil {
		t.Error("a second etcd is set up beside the one that was named")
	}
}

// Old addresses leave the settings, and all else stays as people wrote it.
func TestMove(t *testing.T) {
	m := Machine{Root: t.TempDir()}
	c := Cluster{Name: "hall", Admin: "ann", Servers: []Server{{"s1", "192.0.2.1"}, {"s2", "192.0.2.2"}}, Etcd: Etcd{Separate: true}, TokenTTL: time.Hour}
	if _, err := m.Init(c, time.Now()); err != nil {
		t.Fatal(err)
	}
	own, err := m.replaceSettings(ServerSettings, setting{"SLUICE_METRICS", "192.0.2.1:7090"}, setting{"SLUICE_BACKUP_TO", "/backup"})
	_, joinErr := m.JoinNode(Node{Name: "n1", Token: "t", Servers: Addresses(c.Servers)}, identity.JoinToken{})
	if err = errors.Join(err, m.write([]file{own}), joinErr); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Move(t.Context(), []Server{{"a", "a.example.org"}}, true, time.Now()); err == nil {
		t.Error("a list without this server is taken")
	}
	units, err := m.Move(t.Context(), []Server{{"s1", "198.51.100.1"}, {"s2", "198.51.100.2"}}, true, time.Now())
	if err != nil || strings.Join(units, " ") != "etcd sluice-server sluice-agent" {
		t.Fatalf("%v, %v", units, err)
	}
	for path, want := range map[string]string{ServerSettings: "SLUICE_BACKUP_TO=/backup", AgentSettings: "198.51.100.2:7070", EtcdSettings: "CLUSTER=s1=https://198.51.100.1:2380\n"} {
		if text, err := os.ReadFile(m.rooted(path)); err != nil || strings.Contains(string(text), "192.0.2.") || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v\n%s", path, err, text)
		}
	}
}
