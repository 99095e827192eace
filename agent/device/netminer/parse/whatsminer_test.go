package parse_test

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

func TestAnErrorsTimeIsNoSecondError(t *testing.T) {
	const at = "2026-03-04T05:06:07Z"
	want := []string{"110 " + at, "2010 "}
	for _, list := range []string{
		`["110","` + at + `","2010"]`,
		`[110,1772600767,2010]`,
		`[["110","` + at + `"],["2010"]]`,
		`[{"code":"110","time":"` + at + `"},{"code":2010}]`,
	} {
		r, err := parse.Replies([]byte(`{"STATUS":"S","Code":131,"Msg":{"error_code":` + list + `}}`))
		var got []string
		for _, f := range r.Errors {
			got = append(got, f.Code+" "+f.At)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v, want %q", list, got, err, want)
		}
	}
}
