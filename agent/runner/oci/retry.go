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

// retryAfterError is a registry's request to pause for a while (RFC 9110, 10.2.3).
type retryAfterError struct {
	status int
	wait   time.Duration
}

func (l *retryAfterError) Error() string {
	return fmt.Sprintf("status %d: try again in %s", l.status, l.wait)
}

// registryClient is the HTTP client for registries. It retries a request within seconds, unless the registry asks
// for a longer pause.
var registryClient = &http.Client{Transport: retry.NewTransport(retryAfterTransport{})}

type retryAfterTransport struct{}

// shortPause is the longest that the retrying transport waits.
const shortPause = 3 * time.Second

func (retryAfterTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil || (resp.StatusCode != http.StatusTooManyRequests && resp.StatusCode != http.StatusServiceUnavailable) {
		return resp, err
	}
	if wait := retryAfter(resp.Header.Get("Retry-After"), time.Now()); wait > shortPause {
		resp.Body.Close()
		return nil, &retryAfterError{resp.StatusCode, wait}
	}
	return resp, nil
}

// retryAfter parses seconds or a date, up to a day ahead. It returns 0 if the header has neither.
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

// Retryable reports whether a failed pull may succeed later with the same reference, and how long the
// registry asked to wait.
func Retryable(err error) (wait time.Duration, passes bool) {
	if l, asked := errors.AsType[*retryAfterError](err); asked {
		return l.wait, true
	}
	kind := workload.KindOf(err)
	return 0, kind == workload.Unavailable || kind == workload.Exhausted
}
