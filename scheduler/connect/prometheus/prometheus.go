// Package prometheus reads one number from a server with Prometheus' HTTP API.
package prometheus

import (
	"context"
	"encoding/json"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	timeout   = 5 * time.Second
	maxAnswer = 1 << 20
)

// Server says how to reach a server. A password without a user is a bearer token.
type Server struct {
	URL            string
	User, Password string
	Transport      http.RoundTripper
}

// Sample is the sum of a query's series.
type Sample struct {
	Value float64
	// Taken is when the oldest series was scraped, in seconds by the server's clock, and Age how long
	// before the query that was. A query that computes its values has no age.
	Taken float64
	Age   time.Duration
}

// Sum runs an instant query, which must give the stated number of series. A sum without one phase
// would look like spare power.
func (s Server) Sum(ctx context.Context, query string, series int) (Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	got, err := s.query(ctx, url.Values{"query": {query}})
	switch n := len(got.values); {
	case err != nil:
		return Sample{}, err
	case n == 0:
		return Sample{}, workload.Errorf(workload.Unavailable, "the query returned no series").Hint("check the exporter and meter.query")
	case n != series:
		return Sample{}, workload.Errorf(workload.Unavailable, "the query returned %d series instead of %d", n, series).
			Hint("check the exporter, or set meter.series to the number that must add up")
	}
	sum := Sample{Taken: got.at}
	for _, value := range got.values {
		sum.Value += value
	}
	if got.scalar {
		return sum, nil
	}
	// Prometheus repeats a series' last value for five minutes, and stamps it with the time of the query.
	at := strconv.FormatFloat(got.at, 'f', 3, 64)
	taken, err := s.query(ctx, url.Values{"query": {"timestamp(" + query + "\n)"}, "time": {at}})
	if workload.KindOf(err) == workload.Invalid {
		return sum, nil // timestamp refuses series that differ only in their names.
	}
	for _, second := range taken.values {
		sum.Taken = min(sum.Taken, second)
	}
	sum.Age = time.Duration(min(got.at-sum.Taken, math.MaxInt32) * float64(time.Second))
	return sum, err
}

// result holds the values of an instant query, and the time at which the server evaluated it.
type result struct {
	at     float64
	values []float64
	scalar bool
}

func (s Server) query(ctx context.Context, form url.Values) (result, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(s.URL, "/")+"/api/v1/query?"+form.Encode(), nil)
	if err != nil {
		return result{}, err
	}
	switch {
	case s.User != "":
		req.SetBasicAuth(s.User, s.Password)
	case s.Password != "":
		req.Header.Set("Authorization", "Bearer "+s.Password)
	}
	resp, err := s.Transport.RoundTrip(req) // A redirect would take the secret elsewhere.
	if err != nil {
		return result{}, workload.Errorf(workload.Unavailable, "%s: %w", s.URL, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden {
		return result{}, workload.Errorf(workload.Unavailable, "%s answers %s", s.URL, resp.Status).Hint("correct user and secret")
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	switch {
	case err != nil:
		return result{}, workload.Errorf(workload.Unavailable, "%s: %w", s.URL, err)
	case len(body) > maxAnswer:
		return result{}, workload.Errorf(workload.Unavailable, "the response from %s is larger than 1 MiB", s.URL).Hint("narrow meter.query")
	}
	return parse(body, resp.Status)
}

// parse reads the answer to an instant query.
func parse(body []byte, status string) (result, error) {
	var answer struct {
		Status, Error, ErrorType string
		Data                     struct {
			ResultType string
			Result     json.RawMessage
		}
	}
	malformed := workload.Errorf(workload.Unavailable, "the response (%s) is not a Prometheus API response", status).Hint("give meter.prometheus without /api/v1")
	if json.Unmarshal(body, &answer) != nil || (answer.Status != "success" && answer.Error == "") {
		return result{}, malformed
	}
	if answer.ErrorType == "bad_data" || answer.ErrorType == "execution" {
		return result{}, workload.Errorf(workload.Invalid, "Prometheus refuses the query: %.200s", answer.Error).Hint("correct meter.query")
	}
	if answer.Error != "" {
		return result{}, workload.Errorf(workload.Unavailable, "Prometheus cannot answer: %.200s", answer.Error)
	}
	type series struct{ Value [2]any }
	var all []series
	var err error
	out := result{scalar: answer.Data.ResultType == "scalar"}
	switch {
	case out.scalar:
		all = make([]series, 1)
		err = json.Unmarshal(answer.Data.Result, &all[0].Value)
	case answer.Data.ResultType == "vector":
		err = json.Unmarshal(answer.Data.Result, &all)
	default:
		return result{}, workload.Errorf(workload.Invalid, "the query returned a %.20s instead of an instant vector", answer.Data.ResultType).Hint("leave the range out of meter.query")
	}
	if err != nil {
		return result{}, malformed
	}
	for _, one := range all {
		at, timed := one.Value[0].(float64)
		text, _ := one.Value[1].(string)
		value, err := strconv.ParseFloat(text, 64)
		if !timed || err != nil || math.IsNaN(value) || math.IsInf(value, 0) {
			return result{}, workload.Errorf(workload.Unavailable, "the query returned %.40q, which is not a number", text).Hint("check the exporter and meter.query")
		}
		out.at, out.values = at, append(out.values, value)
	}
	return out, nil
}
