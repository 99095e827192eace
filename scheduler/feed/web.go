package feed

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
)

// Limits of what is asked of other people's servers.
const (
	maxAnswer   = 16 << 20
	urlDeadline = 10 * time.Second
	urlEvery    = time.Minute
	// A server that fails is asked less and less often, and one that names a time not
	// before it.
	longestWait  = time.Hour
	longestRetry = 24 * time.Hour
	maxRedirects = 5
)

// web asks addresses. Feeds that name the same address share one answer, and a host
// that asks for patience is left alone for all of them.
type web struct {
	client *http.Client
	mu     sync.Mutex
	pages  map[request]*page
	hosts  map[string]time.Time // not to be asked before
}

// page is an address with its last answer.
type page struct {
	mu       sync.Mutex // held while it is asked
	due      time.Time
	failed   int   // times in a row
	err      error // of the last try
	etag     string
	modified string
	spelled  *regexp.Regexp // its key, once an answer was searched for it

	version int // changes with the text; 0: there was no answer yet
	text    tabular.Text
	at      workload.Instant        // by the market, when it was last so
	fetched time.Time               // The same moment by the real clock.
	objects func() []tabular.Object // The objects of the text, parsed once.
}

// answer is what an address said last, and why it says nothing newer.
type answer struct {
	version int
	text    tabular.Text
	at      workload.Instant
	fetched time.Time
	objects func() []tabular.Object
	err     error
}

// get returns the answer of an address, which is asked when that is due.
func (w *web) get(ctx context.Context, r request, every time.Duration, now workload.Instant) answer {
	w.mu.Lock()
	p := w.pages[r]
	if p == nil {
		p = &page{}
		if w.pages == nil {
			w.pages, w.hosts = map[request]*page{}, map[string]time.Time{}
		}
		w.pages[r] = p
	}
	w.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	if every <= 0 {
		every = urlEvery
	}
	if start := time.Now(); !start.Before(p.due) {
		if err := w.ask(ctx, r, p, now); err != nil && ctx.Err() != nil {
			return answer{err: err} // who asks has no time; the address is not to blame
		}
		wait := every
		if p.err != nil {
			wait = min(every<<min(p.failed-1, 20), max(longestWait, every))
		}
		p.due = start.Add(wait)
	}
	return answer{p.version, p.text, p.at, p.fetched, p.objects, p.err}
}

// forget drops the addresses that no feed names any more.
func (w *web) forget(named map[request]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for address := range w.pages {
		if !named[address] {
			delete(w.pages, address)
		}
	}
}

func (w *web) ask(ctx context.Context, r request, p *page, now workload.Instant) error {
	host := hostOf(r.address)
	w.mu.Lock()
	until := w.hosts[host]
	w.mu.Unlock()
	if time.Now().Before(until) {
		p.err = workload.Errorf(workload.Unavailable, "%s wants not to be asked before %s", host, until.UTC().Format(time.RFC3339))
		return p.err
	}
	ctx, cancel := context.WithTimeout(ctx, urlDeadline)
	defer cancel()
	retry, err := w.fetch(ctx, r, p)
	if err != nil {
		p.err = workload.Errorf(workload.Unavailable, "%s %w", shown(r.address), err)
		p.failed++
		if retry > 0 {
			w.mu.Lock()
			w.hosts[host] = time.Now().Add(min(retry, longestRetry))
			w.mu.Unlock()
		}
		return p.err
	}
	p.err, p.failed, p.at, p.fetched = nil, 0, now, time.Now()
	return nil
}

// fetch asks for what has changed. retry is how long the host wants to be left alone.
func (w *web) fetch(ctx context.Context, r request, p *page) (retry time.Duration, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.url(), nil)
	if err != nil {
		return 0, errors.New("is no address")
	}
	req.Header.Set("User-Agent", "sluice")
	req.Header.Set("Accept", "application/json, text/csv, application/xml;q=0.9, */*;q=0.5")
	if r.header != "" {
		req.Header.Set(r.header, r.key)
	}
	if p.etag != "" {
		req.Header.Set("If-None-Match", p.etag)
	}
	if p.modified != "" {
		req.Header.Set("If-Modified-Since", p.modified)
	}
	client := w.client
	if client == nil {
		client = outside
	}
	resp, err := client.Do(req)
	if err != nil {
		if outer, ok := errors.AsType[*url.Error](err); ok {
			err = outer.Err // it names the whole address, often with a key
		}
		return 0, fmt.Errorf("does not answer: %w", err)
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode == http.StatusNotModified && p.version > 0:
		return 0, nil
	case resp.StatusCode != http.StatusOK:
		return patience(resp, time.Now()), fmt.Errorf("answered %s", resp.Status)
	}
	data, err := tabular.ReadLimited(resp.Body, maxAnswer)
	if errors.Is(err, tabular.ErrTooLong) {
		return 0, fmt.Errorf("sent more than %d MiB", maxAnswer>>20)
	}
	if err != nil {
		return 0, fmt.Errorf("broke off: %w", err)
	}
	text, err := tabular.Decode("sent what", []byte(p.without(r.key, string(data))))
	if err != nil {
		return 0, err
	}
	if p.version == 0 || text != p.text {
		p.version++
		p.objects = sync.OnceValue(func() []tabular.Object { return tabular.JSONObjects(text.Body) })
	}
	p.text = text
	p.etag, p.modified = resp.Header.Get("ETag"), resp.Header.Get("Last-Modified")
	return 0, nil
}

// patience is how long a host asks to be left alone. Those that limit how often they
// are asked answer 429, one of them 418 to who goes on, and block who does not listen.
func patience(resp *http.Response, now time.Time) time.Duration {
	after := resp.Header.Get("Retry-After")
	if seconds, err := strconv.Atoi(after); err == nil && seconds > 0 {
		return time.Duration(min(seconds, int(longestRetry/time.Second))) * time.Second
	}
	if at, err := http.ParseTime(after); err == nil && at.After(now) {
		return at.Sub(now)
	}
	if resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode == http.StatusTeapot {
		return time.Minute
	}
	return 0
}

// outside is the client for addresses: it follows few redirects, none from https to
// http, and does not reach what only this machine can see of its network.
var outside = &http.Client{
	Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 2, IdleConnTimeout: 90 * time.Second, TLSHandshakeTimeout: urlDeadline,
		DialContext: (&net.Dialer{Timeout: urlDeadline, Control: func(_, address string, _ syscall.RawConn) error {
			at, err := netip.ParseAddrPort(address)
			if err == nil {
				err = reachable(at.Addr())
			}
			return err
		}}).DialContext,
	},
	CheckRedirect: func(req *http.Request, via []*http.Request) error {
		forgetKeys(req, via[0])
		switch {
		case len(via) > maxRedirects:
			return fmt.Errorf("after %d redirects", maxRedirects)
		case via[0].URL.Scheme == "https" && req.URL.Scheme != "https":
			return errors.New("from https to http")
		}
		return nil
	},
}

// reachable refuses addresses of the link, where clouds tell machines their secrets.
func reachable(a netip.Addr) error {
	if a = a.Unmap(); a.IsLinkLocalUnicast() || a.IsMulticast() || a.IsUnspecified() {
		return fmt.Errorf("%s is no address for a feed", a)
	}
	return nil
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Host
}

// shown is an address without what may be secret in it.
func shown(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return "the address"
	}
	return workload.WithoutKeys(u.Scheme + "://" + u.Host + u.Path)
}

// dated fills in the day that an address asks for.
func dated(address string, now time.Time) string {
	if !strings.Contains(address, "{") {
		return address
	}
	return strings.NewReplacer("{yyyy}", now.Format("2006"), "{mm}", now.Format("01"), "{dd}", now.Format("02")).Replace(address)
}
