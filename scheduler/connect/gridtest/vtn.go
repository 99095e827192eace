// Package gridtest has the two sources of signals for tests, on loopback: an OpenADR 3 server
// after the specification's OpenAPI, and an MQTT 3.1.1 broker.
package gridtest

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// User and Password identify the only client that a VTN or a Broker accepts.
const User, Password = "ven", "s3cret"

// VTN serves events. As version 3.1 demands, it shows an event whose targets are names only
// to a client that asks for one of them; those of 3.0 are shown to all.
type VTN struct {
	URL string

	mu       sync.Mutex
	events   []string
	token    int
	down     bool
	past     []string
	reports  []string
	scopes   string
	pause    string
	strict   bool
	requests int
}

// NewVTN starts a VTN. Its only program, 44, gives IMPORT_CAPACITY_LIMIT the unit KW.
func NewVTN(t testing.TB) *VTN { return newVTN(t, nil) }

// NewTLSVTN starts a VTN with these settings of TLS.
func NewTLSVTN(t testing.TB, settings *tls.Config) *VTN { return newVTN(t, settings) }

func newVTN(t testing.TB, settings *tls.Config) *VTN {
	v, mux := &VTN{}, http.NewServeMux()
	mux.HandleFunc("POST /openadr3/auth/token", v.issue)
	mux.HandleFunc("GET /openadr3/events", v.guarded(v.search))
	mux.HandleFunc("GET /openadr3/events/{id}", v.guarded(v.find))
	mux.HandleFunc("GET /openadr3/reports", v.guarded(func(w http.ResponseWriter, r *http.Request) { page(w, r, v.reports) }))
	mux.HandleFunc("POST /openadr3/reports", v.guarded(v.takeReport))
	mux.HandleFunc("GET /openadr3/programs/{id}", v.guarded(func(w http.ResponseWriter, r *http.Request) {
		if r.PathValue("id") != "44" {
			problem(w, http.StatusNotFound)
			return
		}
		fmt.Fprintf(w, `{"id": %q, "objectType": "PROGRAM", "programName": "flex", "payloadDescriptors":
			[{"objectType": "EVENT_PAYLOAD_DESCRIPTOR", "payloadType": "IMPORT_CAPACITY_LIMIT", "units": "KW"}]}`, r.PathValue("id"))
	}))
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v.mu.Lock()
		defer v.mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		v.requests++
		if v.pause != "" {
			w.Header().Set("Retry-After", v.pause)
			problem(w, http.StatusTooManyRequests)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	server.TLS, server.Config.ErrorLog = settings, log.New(io.Discard, "", 0)
	if settings == nil {
		server.Start()
	} else {
		server.StartTLS()
	}
	t.Cleanup(server.Close)
	v.URL = server.URL + "/openadr3"
	return v
}

// Set replaces the events, each in JSON.
func (v *VTN) Set(events ...string) { v.with(func() { v.events = events }) }

// SetPast replaces the events that are over. They come first, unless a client asks for active events.
func (v *VTN) SetPast(events ...string) { v.with(func() { v.past = events }) }

// RefuseActive makes the VTN refuse the parameter active, as a strict one of version 3.0 does.
func (v *VTN) RefuseActive() { v.with(func() { v.strict = true }) }

// NeedScopes makes the VTN give tokens only for these scopes, separated by spaces.
func (v *VTN) NeedScopes(scopes string) { v.with(func() { v.scopes = scopes }) }

// Throttle makes the VTN answer 429 with this Retry-After, unless it is empty.
func (v *VTN) Throttle(retryAfter string) { v.with(func() { v.pause = retryAfter }) }

// Requests counts the requests so far.
func (v *VTN) Requests() (n int) {
	v.with(func() { n = v.requests })
	return n
}

// Reports returns the reports that the VTN got, each in JSON.
func (v *VTN) Reports() (reports []string) {
	v.with(func() { reports = slices.Clone(v.reports) })
	return reports
}

// Fail makes the VTN answer 500 while down is set.
func (v *VTN) Fail(down bool) { v.with(func() { v.down = down }) }

// Revoke invalidates the current token.
func (v *VTN) Revoke() { v.with(func() { v.token++ }) }

func (v *VTN) with(change func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	change()
}

func problem(w http.ResponseWriter, status int) {
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"title": %q, "status": %d}`, http.StatusText(status), status)
}

func (v *VTN) issue(w http.ResponseWriter, r *http.Request) {
	if r.PostFormValue("grant_type") != "client_credentials" || r.PostFormValue("client_id") != User || r.PostFormValue("client_secret") != Password {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, `{"error": "invalid_client", "error_description": %q}`, r.PostFormValue("client_secret")+" is wrong")
		return
	}
	if r.PostFormValue("scope") != v.scopes {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error": "invalid_scope"}`)
		return
	}
	fmt.Fprintf(w, `{"access_token": "t%d", "token_type": "Bearer", "expires_in": 3600}`, v.token)
}

func (v *VTN) guarded(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case v.down:
			problem(w, http.StatusInternalServerError)
		case r.Header.Get("Authorization") != fmt.Sprintf("Bearer t%d", v.token):
			problem(w, http.StatusUnauthorized)
		default:
			serve(w, r)
		}
	}
}

func (v *VTN) search(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if v.strict && q.Has("active") {
		problem(w, http.StatusBadRequest)
		return
	}
	var found []string
	if q.Get("active") != "true" && !q.Has("targets") {
		found = slices.Clone(v.past)
	}
	for _, text := range v.events {
		var e struct {
			ProgramID string
			Targets   []string
		}
		named := json.Unmarshal([]byte(text), &e) == nil && len(e.Targets) > 0
		asked := slices.ContainsFunc(e.Targets, func(t string) bool { return slices.Contains(q["targets"], t) })
		if e.ProgramID == q.Get("programID") && (asked || (!named && !q.Has("targets"))) {
			found = append(found, text)
		}
	}
	page(w, r, found)
}

func (v *VTN) find(w http.ResponseWriter, r *http.Request) {
	for _, text := range slices.Concat(v.events, v.past) {
		var e struct{ ID string }
		if json.Unmarshal([]byte(text), &e) == nil && e.ID == r.PathValue("id") {
			fmt.Fprint(w, text)
			return
		}
	}
	problem(w, http.StatusNotFound)
}

func (v *VTN) takeReport(w http.ResponseWriter, r *http.Request) {
	text, _ := io.ReadAll(r.Body) // A part of a report is no valid JSON.
	var report struct {
		EventID, ClientName string
		Resources           []any
	}
	if json.Unmarshal(text, &report) != nil || report.EventID == "" || report.ClientName == "" || report.Resources == nil || r.Header.Get("Content-Type") != "application/json" {
		problem(w, http.StatusBadRequest)
		return
	}
	v.reports = append(v.reports, string(text))
	w.WriteHeader(http.StatusCreated)
	fmt.Fprintf(w, "%s", text)
}

// page answers with the objects that skip and limit select.
func page(w http.ResponseWriter, r *http.Request, objects []string) {
	skip, _ := strconv.Atoi(r.URL.Query().Get("skip"))
	limit, err := strconv.Atoi(r.URL.Query().Get("limit"))
	if err != nil || limit > 50 || skip < 0 {
		problem(w, http.StatusBadRequest)
		return
	}
	objects = objects[min(skip, len(objects)):]
	fmt.Fprintf(w, "[%s]", strings.Join(objects[:min(limit, len(objects))], ","))
}
