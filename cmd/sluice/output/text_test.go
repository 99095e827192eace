package output

import "testing"

func TestNearest(t *testing.T) {
	known := []string{"list", "logs", "show", "submit", "wait"}
	for word, want := range map[string]string{"lst": "list", "lsit": "list", "LIST": "list", "log": "logs", "sumbit": "submit", "x": "", "frobnicate": ""} {
		if got := Nearest(word, known); got != want {
			t.Errorf("%s: %q, want %q", word, got, want)
		}
	}
}

func TestQuoteArg(t *testing.T) {
	for in, want := range map[string]string{"a/b.yaml": "a/b.yaml", "": "''", "my file": "'my file'", "a'b;rm": `'a'\''b;rm'`} {
		if got := QuoteArg(in); got != want {
			t.Errorf("%q: %s, want %s", in, got, want)
		}
	}
}
