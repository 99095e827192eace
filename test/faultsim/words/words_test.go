package words

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// Each promise is seen to be broken, and words that were said at once may come in any
// order.
func TestPromises(t *testing.T) {
	key := Keys[0]
	for name, c := range map[string]struct {
		first, second Fate
		at            time.Duration // when the second was said; the first was from 1 to 3
		back          bool          // the second takes back
		inForce       int           // 0: nothing
		want          string
	}{
		"the newest stands":             {Success, Success, 4, false, 2, ""},
		"an older one does":             {Success, Success, 4, false, 1, "reported as a success"},
		"nothing does":                  {Success, Success, 4, false, 0, "reported as a success"},
		"said at once":                  {Success, Success, 2, false, 1, ""},
		"taken back":                    {Success, Success, 4, true, 0, ""},
		"taken back, and there again":   {Success, Success, 4, true, 1, "reported as a success"},
		"what was refused":              {Success, Refused, 4, false, 2, "never comes into force"},
		"the refused one changes none":  {Success, Refused, 4, false, 1, ""},
		"stored, and late":              {Stored, Success, 4, false, 1, "reported as a success"},
		"no answer: it may come late":   {Open, Success, 4, false, 1, ""},
		"no promise was made of either": {Stored, Stored, 4, false, 0, ""},
	} {
		var b Book
		b.Begin(1, key, false, "ann").End(3, c.first)
		b.Begin(c.at, key, c.back, "bob").End(5, c.second)
		set := config.NewSet()
		if c.inForce > 0 {
			docs, err := config.Parse("x", []byte(b[c.inForce-1].Text()))
			if err != nil {
				t.Fatal(err)
			}
			set = config.NewSet(docs...)
		}
		if got := b.Broken(9, set); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}
