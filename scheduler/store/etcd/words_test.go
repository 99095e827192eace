package etcd_test

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A document records its author. A manual edit below another person's note is not attributed to that
// person. Deletions by a batch have an author too.
func TestWordsOnDocuments(t *testing.T) {
	e, err := etcd.Embed(t.TempDir(), etcd.EmbedOptions{Volatile: true})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	s := dialAt(t, e.Endpoint(), "")
	by := func(actor string, edits ...config.Edit) {
		t.Helper()
		if _, err := s.Apply(soon(t), config.Batch{Edits: edits, Actor: actor, Comment: "why", From: "192.0.2.7", Client: "cli"}, config.AnyRevision); err != nil {
			t.Fatal(err)
		}
	}
	words := func() string {
		var out []string
		for _, w := range load(t, s).Words {
			out = append(out, w.Key.Name+" "+w.Actor+" "+w.Comment+" "+w.From+" "+w.Client)
		}
		return strings.Join(out, ", ")
	}
	by("ann", tenant("a", 1), tenant("b", 1))
	by("bob", tenant("b", 2), tenant("c", 1))
	if got := words(); got != "a ann why 192.0.2.7 cli, b bob why 192.0.2.7 cli, c bob why 192.0.2.7 cli" {
		t.Error(got)
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{e.Endpoint()}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	key := etcd.DefaultPrefix + "Tenant/a"
	had, err := c.Get(soon(t), key)
	if err != nil {
		t.Fatal(err)
	}
	edited := strings.Replace(string(had.Kvs[0].Value), "1 GPU", "7 GPU", 1)
	if edited == string(had.Kvs[0].Value) {
		t.Fatalf("nothing was edited in %s", edited)
	}
	if _, err := c.Put(soon(t), key, edited); err != nil {
		t.Fatal(err)
	}
	by("eve", config.Edit{Delete: &config.Key{Kind: config.KindTenant, Name: "c"}})
	if got := words(); got != "b bob why 192.0.2.7 cli, c eve why 192.0.2.7 cli" {
		t.Error(got)
	}
}
