package output

import "testing"

func TestQuoteArg(t *testing.T) {
	for in, want := range map[string]string{"a/b.yaml": "a/b.yaml", "": "''", "my file": "'my file'", "a'b;rm": `'a'\''b;rm'`} {
		if got := QuoteArg(in); got != want {
			t.Errorf("%q: %s, want %s", in, got, want)
		}
	}
}
