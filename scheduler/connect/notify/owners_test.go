package notify

import (
	"strings"
	"testing"
)

func TestMailToOwners(t *testing.T) {
	addr, letters := relay(t, "")
	server := `from: sluice@example.org, server: "` + addr + `"`
	c, err := read(t, "to: [{owners: true, domain: example.org, "+server+"}]")
	if err != nil || len(c.Routes()) != 0 || len(c.TestRoutes()) != 1 {
		t.Fatalf("%+v: %v", c, err)
	}
	r, has := c.Owners().For("ann")
	if err := (Sender{}).Send(t.Context(), r, Message{Notices: []Notice{{Title: "job 7 is idle"}}}); !has || err != nil {
		t.Fatal(has, err)
	}
	if letter := <-letters; !strings.Contains(letter, "RCPT TO:<ann@example.org>") || !strings.Contains(letter, "\nTo: ann@example.org\n") {
		t.Error(letter)
	}
	for _, name := range []string{"", "a b", "Ann <ann@example.org>", "a@example.org, b@example.org", "a@example.org\r\nBcc: b@example.org"} {
		if r, has := c.Owners().For(name); has {
			t.Errorf("%q gets %s", name, r.Name())
		}
	}
	if r, has := (Route{Owners: true}).For("ann"); has {
		t.Errorf("without a domain: %s", r.Name())
	}
	for entry, want := range map[string]string{
		"owners: true, about: [jobs]":                  "an entry of its own",
		"owners: true, mail: [a@example.org]":          "an entry of its own",
		"domain: example.org, mail: [a@example.org]":   "domain belongs to owners",
		"owners: true, domain: '@example.org'":         "behind the @",
		"owners: true, " + server + "}, {owners: true": "to[1]: an earlier entry",
	} {
		if _, err := read(t, "to: [{"+entry+", "+server+"}]"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}
