package rest

import (
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestCommasWithinValues(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       []string
	}{
		{"ids", "7,12_[1,3-5],9", []string{"7", "12_[1,3-5]", "9"}},
		{"where", "entity=Example, Inc.,site=a", []string{"entity=Example, Inc.", "site=a"}},
		{"users", "Doe, Jane", []string{"Doe", "Jane", "Doe, Jane"}},
		{"by", ",day,,", []string{"day"}},
	} {
		if got := (parameter{Name: c.name}).split(c.text); !slices.Equal(got, c.want) {
			t.Errorf("%s=%s: %q, want %q", c.name, c.text, got, c.want)
		}
	}
}

// Only described parameters reach the gateway, whatever was sent.
func FuzzParameters(f *testing.F) {
	f.Add("phases=queued,active&all=1&_=5")
	f.Add("ids=1_[2,3&users=a,,b&Limit[]=4;%zz")
	table, err := endpoints()
	if err != nil {
		f.Fatal(err)
	}
	e := table["GET /api/v1/jobs"]
	f.Fuzz(func(t *testing.T, query string) {
		r := &http.Request{Method: "GET", URL: &url.URL{RawQuery: query}}
		if err := e.normalizeQuery(r, func() bool { return false }); err != nil {
			if workload.KindOf(err) != workload.Invalid {
				t.Fatal(err)
			}
			return
		}
		for name := range r.URL.Query() {
			if !slices.Contains(e.queryParameterNames(), name) {
				t.Fatalf("%q passes", name)
			}
		}
	})
}
