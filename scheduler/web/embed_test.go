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
	const most = 300_000 // bytes, compressed
	var sent counted
	err := fs.WalkDir(Dist(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".js") {
			return err
		}
		script, err := fs.ReadFile(Dist(), name)
		if err != nil {
			return err
		}
		z := gzip.NewWriter(&sent)
		if _, err := z.Write(script); err != nil {
			return err
		}
		return z.Close()
	})
	if err != nil || sent == 0 || sent > most {
		t.Errorf("scripts have %d bytes compressed, want %d at most; %v", sent, most, err)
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
