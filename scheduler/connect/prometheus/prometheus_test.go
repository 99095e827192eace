package prometheus

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func vector(values ...string) string {
	var series []string
	for _, v := range values {
		series = append(series, fmt.Sprintf(`{"metric": {}, "value": [1000.5, %q]}`, v))
	}
	return `{"status": "success", "data": {"resultType": "vector", "result": [` + strings.Join(series, ",") + `]}}`
}

const refusal = `{"status": "error", "errorType": "execution", "error": "vector cannot contain metrics with the same labelset"}`

var sums = []struct {
	name, answer, times string
	series              int
	want                Sample
	fails               bool
}{
	{"phases", vector("1", "2.5", "-0.5"), vector("998", "990.5", "998"), 3, Sample{3, 990.5, 10 * time.Second}, false},
	{"a scalar", `{"status": "success", "data": {"resultType": "scalar", "result": [1000.5, "7e3"]}}`, "", 1, Sample{7000, 1000.5, 0}, false},
	{"series without times", vector("1", "2"), refusal, 2, Sample{3, 1000.5, 0}, false},
	{name: "no times", answer: vector("1"), times: "Bad Gateway", series: 1, fails: true},
	{name: "no series", answer: vector(), series: 1, fails: true},
	{name: "a missing phase", answer: vector("1", "2"), times: vector("998", "998"), series: 3, fails: true},
	{name: "a doubled series", answer: vector("1", "1"), times: vector("998", "998"), series: 1, fails: true},
	{name: "no number", answer: vector("NaN"), times: vector("998"), series: 1, fails: true},
	{name: "a range", answer: `{"status": "success", "data": {"resultType": "matrix", "result": []}}`, series: 1, fails: true},
	{name: "a login page", answer: "<html>", series: 1, fails: true},
	{name: "a refusal", answer: refusal, series: 1, fails: true},
	{name: "too long", answer: vector("1") + strings.Repeat(" ", maxAnswer), times: vector("998"), series: 1, fails: true},
}

func TestSums(t *testing.T) {
	for _, c := range sums {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path != "/prom/api/v1/query" || r.Header.Get("Authorization") != "Bearer token":
				w.WriteHeader(http.StatusForbidden)
			case r.FormValue("time") == "1000.500":
				fmt.Fprint(w, c.times)
			default:
				fmt.Fprint(w, c.answer)
			}
		}))
		got, err := Server{URL: server.URL + "/prom/", Password: "token", Transport: server.Client().Transport}.Sum(t.Context(), "power", c.series)
		server.Close()
		if (err != nil) != c.fails || (err == nil && got != c.want) {
			t.Errorf("%s: %+v, %v; want %+v, an error: %t", c.name, got, err, c.want, c.fails)
		}
		if err != nil && workload.NextOf(err) == "" {
			t.Errorf("%s: %v names no next step", c.name, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range sums[:len(sums)-1] {
		f.Add(c.answer)
	}
	f.Fuzz(func(t *testing.T, body string) {
		got, _ := parse([]byte(body), "200 OK")
		for _, value := range got.values {
			if math.IsNaN(value) || math.IsInf(value, 0) {
				t.Errorf("%q gives %v, want a finite number", body, value)
			}
		}
	})
}
