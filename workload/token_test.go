package workload

import (
	"strings"
	"testing"
)

func TestTokenIn(t *testing.T) {
	const token = "sluice_5ax6prcayesmom4k_bhypvj7karch2ze7hz2ooxlzf6qnndpvrca2w2yzkzyqnnqryzfa"
	wide := "\xff\xfe" + strings.Join(strings.Split(token, ""), "\x00") + "\x00\r\x00\n\x00"
	for _, text := range []string{token, " " + token + "\n", "\ufeff" + token + "\r\n", `"` + token + `"`, "'" + token + "'", "Bearer " + token, "SLUICE_TOKEN=" + token + "\n", "export SLUICE_TOKEN='" + token + "'\n",
		token + "\n\n# of the night shift\n", wide} {
		if got := ExtractToken(text); got != token {
			t.Errorf("in %q is %q", text, got)
		}
	}
	for _, text := range []string{"", "sluice-join-1.a.b.c", token + "\n" + token + "x", "ann"} {
		if got := ExtractToken(" " + text + "\n"); got != text {
			t.Errorf("%q is taken for %q", text, got)
		}
	}
}
