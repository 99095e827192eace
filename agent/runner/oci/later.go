package oci

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"oras.land/oras-go/v2/registry/remote/retry"

	"github.com/sluice-project/sluice/workload"
)

// later is a registry's word that it wants no request for a while (RFC 9110, 10.2.3).
type later struct {
	status int
	wait   time.Duration
}

func (l *later) Error() string { return fmt.Sprintf("status %d: try again in %s", l.status, l.wait) }

// patient is the client for registries. It repeats a request within seconds, unless the registry
// asks for a longer pause.
var patient = &http.Client{Transport: retry.NewTransport(heeding{})}

type heeding struct{}

// shortPause is the longest that the retrying transport waits.
const shortPause = 3 * time.Second

func (heeding) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil || (resp.StatusCode != http.StatusTooManyRequests && resp.StatusCode != http.StatusServiceUnavailable) {
		return resp, err
	}
	if wait := retryAfter(resp.Header.Get("Retry-After"), time.Now()); wait > shortPause {
		resp.Body.Close()
		return nil, &later{resp.StatusCode, wait}
	}
	return resp, nil
}

// retryAfter reads seconds or a date, up to a day ahead; 0 where the header has neither.
func retryAfter(header string, now time.Time) time.Duration {
	const day = 24 * time.Hour
	if seconds, err := strconv.ParseUint(header, 10, 64); err == nil {
		return time.Duration(min(seconds, uint64(day/time.Second))) * time.Second
	}
	if at, err := http.ParseTime(header); err == nil {
		return min(max(at.Sub(now), 0), day)
	}
	return 0
}

// Passing reports whether a pull that failed may succeed later with the same reference, and
// how long the registry asked to be left alone.
func Passing(err error) (wait time.Duration, passes bool) {
	if l, asked := errors.AsType[*later](err); asked {
		return l.wait, true
	}
	kind := workload.KindOf(err)
	return 0, kind == workload.Unavailable || kind == workload.Exhausted
}
