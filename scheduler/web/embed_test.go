package web

import (
	"compress/gzip"
	"io"
	"io/fs"
	"regexp"
	"strings"
	"testing"
)

func TestDistHoldsThePage(t *testing.T) {
	for _, name := range []string{"index.html", "icon.svg", "licenses.txt", "assets/app.js", "assets/app.css"} {
		if b, err := fs.ReadFile(Dist(), name); err != nil || len(b) == 0 {
			t.Errorf("dist/%s: %d bytes, %v", name, len(b), err)
		}
	}
}

// A page is opened from halls with poor lines, too.
func TestScriptsStaySmall(t *testing.T) {
	names, err := fs.Glob(Dist(), "assets/*.js")
	if err != nil || len(names) == 0 {
		t.Fatalf("got the scripts %v, %v; want some", names, err)
	}
	for _, name := range names {
		script, err := fs.ReadFile(Dist(), name)
		if err != nil {
			t.Fatal(err)
		}
		var sent counted
		// The server sends scripts at this level.
		z, _ := gzip.NewWriterLevel(&sent, gzip.BestCompression)
		_, _ = z.Write(script) // Counting cannot fail.
		_ = z.Close()
		most := counted(140_000) // bytes of a script that loads on demand
		if name == "assets/app.js" {
			most = 292_000
		}
		t.Logf("%s: %d bytes", name, sent)
		if sent > most {
			t.Errorf("%s has %d bytes compressed, want %d at most", name, sent, most)
		}
	}
}

// The bound on app.js covers the first page only while that page loads no other script.
func TestFirstPageHasOneScript(t *testing.T) {
	page, err := fs.ReadFile(Dist(), "index.html")
	if got := strings.Count(string(page), `.js"`); err != nil || got != 1 {
		t.Errorf("index.html names %d scripts, want 1; %v", got, err)
	}
}

type counted int

var _ io.Writer = (*counted)(nil)

func (c *counted) Write(b []byte) (int, error) {
	*c += counted(len(b))
	return len(b), nil
}

// The policy the server sends is default-src 'self': a script in the page, or
// an address on another host, would be refused by the browser.
func TestPageNeedsNothingFromElsewhere(t *testing.T) {
	page, err := fs.ReadFile(Dist(), "index.html")
	if err != nil {
		t.Fatal(err)
	}
	if regexp.MustCompile(`<script[^>]*>[^<]`).Match(page) {
		t.Error("index.html has an inline script")
	}
	for _, m := range regexp.MustCompile(`(?:src|href)="([^"]*)"`).FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(m[1], "//") {
			t.Errorf("index.html refers to %s", m[1])
		}
	}
	css, err := fs.ReadFile(Dist(), "assets/app.css")
	if err != nil {
		t.Fatal(err)
	}
	if regexp.MustCompile(`url\(["']?(?:https?:)?//`).Match(css) {
		t.Error("app.css fetches from another host")
	}
}
