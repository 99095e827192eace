package main

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The tables of supported devices in the document for operators are what the
// program prints. UPDATE=1 writes them anew.
func TestDevicesDocQuotesTheProgram(t *testing.T) {
	const path = "../../docs/reference/hardware.md"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	quoted := regexp.MustCompile("(?s)<!-- sluice ([^>]*) -->\n```\n(.*?)```")
	seen := 0
	fresh := quoted.ReplaceAllFunc(text, func(block []byte) []byte {
		m := quoted.FindSubmatch(block)
		var out, errOut bytes.Buffer
		if code := run(append([]string{"sluice"}, strings.Fields(string(m[1]))...), strings.NewReader(""), &out, &errOut); code != 0 {
			t.Fatalf("%s: exit %d: %s", m[1], code, errOut.String())
		}
		if out.Len() < 200 {
			t.Errorf("%s prints %q", m[1], out.String())
		}
		seen++
		lines := strings.Split(strings.TrimRight(out.String(), "\n"), "\n")
		for i := range lines {
			lines[i] = strings.TrimRight(lines[i], " ")
		}
		return []byte("<!-- sluice " + string(m[1]) + " -->\n```\n" + strings.Join(lines, "\n") + "\n```")
	})
	if seen != 2 {
		t.Fatalf("the document quotes %d tables", seen)
	}
	if bytes.Equal(text, fresh) {
		return
	}
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(path, fresh, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Errorf("%s says something else than the program; run UPDATE=1 go test ./cmd/sluice -run DevicesDoc", path)
}
