package tabular

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// A question names a key for a Feed, and for a command its own flags or else an edit.
func TestHintsNameKeysOrFlags(t *testing.T) {
	flags := Flags{"dates": "--dates", "where": "--where", "column": "--power f:"}
	for _, c := range []struct{ text, inFeed, withFlags string }{
		{"date,price\n01/02/2024,1\n02/02/2024,2\n",
			"write dates: day-first or dates: month-first in the source",
			"give --dates day-first, or --dates month-first"},
		{"time,area,price\n2026-01-01,a b,1\n2026-01-01,c,2\n",
			"write where: {area: a b} in the source; there are a b, c",
			"give --where 'area=a b'; there are a b, c"},
		{"time,kr/kWh\n2026-01-01,1\n",
			"write unit: SEK/kWh, or which it is, in the Feed",
			fileEdits["unit"]},
		{"time,a [x],b\n2026-01-01,1,2\n",
			`write column: "a [x]" in the source; columns: a [x], b`,
			"give --power 'f:a [x]'; columns: a [x], b"},
	} {
		_, err := readSeries("f", []byte(c.text), columnOptions(""))
		if got := workload.NextOf(err); got != c.inFeed {
			t.Errorf("hint for a Feed: got %q, want %q", got, c.inFeed)
		}
		if got := workload.NextOf(flags.Advise(err)); got != c.withFlags {
			t.Errorf("hint for a command: got %q, want %q", got, c.withFlags)
		}
	}
}
