// Package openadr reads the events of an OpenADR 3.0 or 3.1 server (VTN), as a client (VEN) that
// polls, and tells which limits they put on a site's draw.
package openadr

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

const (
	pageSize       = 50 // The specification allows no larger page.
	maxEvents      = 5000
	maxAnswer      = 16 << 20
	requestTimeout = 10 * time.Second
)

// Client polls one VTN. It is not safe for concurrent use.
type Client struct {
	conf   *config.OpenADR
	http   *http.Client
	id     string
	secret func() (string, error)
	token  *oauth2.Token
	known  bool // The VTN has shown the program or one of its events.
}

// NewClient returns a client. Without an ID it sends no token, as a public VTN allows.
func NewClient(conf *config.OpenADR, transport http.RoundTripper, id string, secret func() (string, error)) *Client {
	return &Client{conf: conf, id: id, secret: secret, http: &http.Client{Transport: transport, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}} // A redirect would carry the secret along.
}

// Close ends its connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Events lists all events of the program, or fails. An event without units inherits the program's.
func (c *Client) Events(ctx context.Context) ([]Event, error) {
	// A VTN of version 3.1 shows an event with targets only to a client that names one of them.
	queries := []url.Values{{}}
	if len(c.conf.Targets) > 0 {
		queries = append(queries, url.Values{"targets": c.conf.Targets})
	}
	var all []Event
	seen := map[string]bool{}
	for _, q := range queries {
		events, err := c.search(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, e := range events {
			if !seen[e.ID] {
				seen[e.ID], all = true, append(all, e)
			}
		}
	}
	c.known = c.known || len(all) > 0
	var program *struct {
		Descriptors []descriptor `json:"payloadDescriptors"`
	}
	for i := range all {
		if !all[i].lacksUnits() {
			continue
		}
		if program == nil {
			if err := c.get(ctx, "/programs/"+url.PathEscape(c.conf.Program), nil, &program); err != nil || program == nil {
				break // Events that need the program report a missing unit. The others still apply.
			}
		}
		all[i].Descriptors = append(all[i].Descriptors, program.Descriptors...)
	}
	return all, nil
}

// CheckProgram returns an error if the VTN lacks the program. The list of events would just be empty.
func (c *Client) CheckProgram(ctx context.Context) error {
	if c.known {
		return nil
	}
	err := c.get(ctx, "/programs/"+url.PathEscape(c.conf.Program), nil, new(any))
	if workload.KindOf(err) == workload.NotFound {
		return workload.Errorf(workload.NotFound, "%s has no program %q", c.conf.URL, c.conf.Program).Hint("give openadr.program the program's ID, not its name")
	}
	c.known = true // After any other answer, the VTN is not asked again.
	return nil
}

func (c *Client) search(ctx context.Context, query url.Values) (all []Event, err error) {
	for len(all) <= maxEvents {
		q := url.Values{"programID": {c.conf.Program}, "skip": {strconv.Itoa(len(all))}, "limit": {strconv.Itoa(pageSize)}}
		maps.Copy(q, query)
		var some []Event
		if err := c.get(ctx, "/events", q, &some); err != nil {
			return nil, err
		}
		all = append(all, some...)
		if len(some) < pageSize {
			return all, nil
		}
	}
	return nil, workload.Errorf(workload.Exhausted, "the program has more than %d events", maxEvents)
}

func (c *Client) address(path string) string { return strings.TrimSuffix(c.conf.URL, "/") + path }

func (c *Client) get(ctx context.Context, path string, query url.Values, into any) error {
	resp, err := c.request(ctx, path, query)
	if err == nil && resp.StatusCode == http.StatusUnauthorized && c.token != nil { // The VTN dropped the token early.
		resp.Body.Close()
		c.token = nil
		resp, err = c.request(ctx, path, query)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		kind := workload.Unavailable
		if resp.StatusCode == http.StatusNotFound {
			kind = workload.NotFound
		}
		return workload.Errorf(kind, "%s answered %d %s", c.address(path), resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(into); err != nil {
		return workload.Errorf(workload.Invalid, "%s does not answer as an OpenADR 3 server: %w", c.address(path), err)
	}
	return nil
}

func (c *Client) request(ctx context.Context, path string, query url.Values) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.address(path), nil)
	if err != nil {
		return nil, err
	}
	req.URL.RawQuery = query.Encode()
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", "sluice")
	if c.id != "" {
		if err := c.login(ctx); err != nil {
			return nil, err
		}
		c.token.SetAuthHeader(req)
	}
	resp, err := c.http.Do(req)
	if outer, ok := errors.AsType[*url.Error](err); ok {
		return nil, workload.Errorf(workload.Unavailable, "%s does not answer: %w", c.address(path), outer.Err)
	}
	return resp, err
}

// login gets a token by the client credentials, unless the last one is still good.
func (c *Client) login(ctx context.Context) error {
	if c.token.Valid() {
		return nil
	}
	secret, err := c.secret()
	if err != nil {
		return err
	}
	grant := clientcredentials.Config{ClientID: c.id, ClientSecret: secret, TokenURL: cmp.Or(c.conf.TokenURL, c.address("/auth/token"))}
	c.token, err = grant.Token(context.WithValue(ctx, oauth2.HTTPClient, c.http))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // The response's body may repeat the secret.
		return workload.Errorf(workload.Denied, "%s gives no token: it answered %d", grant.TokenURL, refusal.Response.StatusCode).Hint("check user, secret and openadr.tokenURL")
	}
	return err
}
