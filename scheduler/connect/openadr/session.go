package openadr

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

const (
	maxAnswer      = 16 << 20
	requestTimeout = 10 * time.Second
	// maxWait bounds Retry-After, so that a mistake in it does not hide the events of days.
	maxWait = time.Hour
)

// session makes authorised requests to a VTN.
type session struct {
	conf   *config.OpenADR
	http   *http.Client
	id     string
	secret func() (string, error)
	token  *oauth2.Token
}

func newSession(conf *config.OpenADR, transport *http.Transport, id string, secret func() (string, error)) session {
	return session{conf: conf, id: id, secret: secret, http: &http.Client{Transport: &patientTransport{Transport: transport}, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}} // A redirect would carry the secret along.
}

// Close ends its connections.
func (s *session) Close() { s.http.CloseIdleConnections() }

// patientTransport sends nothing, not even a request for a token, while a server has asked for a pause.
type patientTransport struct {
	*http.Transport
	until time.Time
	pause error
}

func (t *patientTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if time.Now().Before(t.until) {
		if req.Body != nil {
			req.Body.Close()
		}
		return nil, t.pause
	}
	resp, err := t.Transport.RoundTrip(req)
	if err != nil || resp.StatusCode < http.StatusBadRequest {
		return resp, err
	}
	wait := min(feed.RetryAfter(resp, time.Now()), maxWait)
	if wait == 0 {
		return resp, nil
	}
	resp.Body.Close()
	t.until = time.Now().Add(wait)
	t.pause = workload.Errorf(workload.Exhausted, "%s answered %s and asks for a pause of %s", req.URL.Host, statusError(resp.StatusCode), workload.FormatSpan(wait.Round(time.Second))).
		Hint("Sluice asks again after the pause; if this repeats, raise openadr.every")
	return nil, t.pause
}

// statusError is the status of a refusal.
type statusError int

func (e statusError) Error() string { return fmt.Sprintf("%d %s", int(e), http.StatusText(int(e))) }

// statusOf returns the status with which the VTN refused a request, or 0.
func statusOf(err error) int {
	status, _ := errors.AsType[statusError](err)
	return int(status)
}

func (s *session) address(path string) string { return strings.TrimSuffix(s.conf.URL, "/") + path }

func (s *session) get(ctx context.Context, path string, query url.Values, into any) error {
	resp, err := s.call(ctx, http.MethodGet, path, query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(into); err != nil {
		return workload.Errorf(workload.Invalid, "%s does not answer as an OpenADR 3 server: %w", s.address(path), err)
	}
	return nil
}

func (s *session) post(ctx context.Context, path string, body any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	resp, err := s.call(ctx, http.MethodPost, path, nil, text)
	if err != nil {
		return err
	}
	resp.Body.Close()
	return nil
}

// call returns the answer to a request that succeeded.
func (s *session) call(ctx context.Context, method, path string, query url.Values, body []byte) (*http.Response, error) {
	resp, err := s.request(ctx, method, path, query, body)
	if err == nil && resp.StatusCode == http.StatusUnauthorized && s.token != nil { // The VTN dropped the token early.
		resp.Body.Close()
		s.token = nil
		resp, err = s.request(ctx, method, path, query, body)
	}
	if err != nil || resp.StatusCode/100 == 2 {
		return resp, err
	}
	resp.Body.Close()
	refusal := func(kind workload.Kind) *workload.Error {
		return workload.Errorf(kind, "%s answered %w", s.address(path), statusError(resp.StatusCode))
	}
	switch resp.StatusCode {
	case http.StatusNotFound:
		return nil, refusal(workload.NotFound)
	case http.StatusUnauthorized, http.StatusForbidden:
		return nil, refusal(workload.Denied).Hint("ask the utility which user, openadr.scopes and certificate it expects")
	}
	return nil, refusal(workload.Unavailable)
}

func (s *session) request(ctx context.Context, method, path string, query url.Values, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, s.address(path), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.URL.RawQuery = query.Encode()
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", "sluice")
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if s.id != "" {
		if err := s.login(ctx); err != nil {
			return nil, err
		}
		s.token.SetAuthHeader(req)
	}
	resp, err := s.http.Do(req)
	return resp, explain(s.address(path), err)
}

// login gets a token by the client credentials, unless the last one is still good.
func (s *session) login(ctx context.Context) error {
	if s.token.Valid() {
		return nil
	}
	secret, err := s.secret()
	if err != nil {
		return err
	}
	grant := clientcredentials.Config{ClientID: s.id, ClientSecret: secret, Scopes: s.conf.Scopes, TokenURL: cmp.Or(s.conf.TokenURL, s.address("/auth/token"))}
	s.token, err = grant.Token(context.WithValue(ctx, oauth2.HTTPClient, s.http))
	refusal, refused := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case !refused:
		return explain(grant.TokenURL, err)
	case refusal.ErrorCode == "invalid_scope":
		return workload.Errorf(workload.Denied, "%s refused to issue a token for the scopes %q", grant.TokenURL, s.conf.Scopes).Hint("ask the utility for the right openadr.scopes")
	}
	// The response's body may repeat the secret.
	return workload.Errorf(workload.Denied, "%s refused to issue a token: HTTP status %d", grant.TokenURL, refusal.Response.StatusCode).Hint("check user, secret, openadr.scopes and openadr.tokenURL")
}

// explain removes the wrapping of the HTTP client from an error.
func explain(address string, err error) error {
	if ours, ok := errors.AsType[*workload.Error](err); ok {
		return ours
	}
	if outer, ok := errors.AsType[*url.Error](err); ok {
		return workload.Errorf(workload.Unavailable, "%s does not answer: %w", address, outer.Err)
	}
	return err
}
