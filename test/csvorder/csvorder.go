// Package csvorder checks that CSV tables gain columns only at their end, because spreadsheets and
// scripts read them by position.
package csvorder

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

// Check compares the header of each table with the file at path, whose lines read "table: a,b,c".
// With UPDATE set, it records new tables and appended columns. It never records any other change.
func Check(t *testing.T, path string, headers map[string]string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	recorded := map[string]string{}
	for line := range strings.Lines(string(text)) {
		table, header, _ := strings.Cut(line, ":")
		got, want := headers[table], strings.TrimSpace(header)
		if !strings.HasPrefix(got+",", want+",") {
			t.Errorf("%s: a column has moved or is gone; new columns go at the end\n got %s\nwant %s", table, got, want)
		}
		recorded[table] = want
	}
	if t.Failed() {
		return
	}
	update := os.Getenv("UPDATE") != ""
	var lines strings.Builder
	for _, table := range slices.Sorted(maps.Keys(headers)) {
		got, want := headers[table], recorded[table]
		if got != want && !update {
			t.Errorf("%s has new columns; `make reference` appends them to %s\n got %s\nwant %s", table, path, got, want)
		}
		if got != "" {
			lines.WriteString(table + ": " + got + "\n")
		}
	}
	if update {
		if err := os.WriteFile(path, []byte(lines.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
