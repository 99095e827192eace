// Package gridtest has the two sources of signals for tests, on loopback: an OpenADR 3 server
// after the specification's OpenAPI, and an MQTT 3.1.1 broker.
package gridtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"testing"
)

// User and Password identify the only client that a VTN or a Broker accepts.
const User, Password = "ven", "s3cret"

// VTN serves events. As version 3.1 demands, it shows an event whose targets are names only
// to a client that asks for one of them; those of 3.0 are shown to all.
type VTN struct {
	URL string

	mu     sync.Mutex
	events []string
	token  int
	down   bool
}

// NewVTN starts a VTN. Its only program, 44, gives IMPORT_CAPACITY_LIMIT the unit KW.
func NewVTN(t testing.TB) *VTN {
	v, mux := &VTN{}, http.NewServeMux()
	mux.HandleFunc("POST /openadr3/auth/token", v.issue)
	mux.HandleFunc("GET /openadr3/events", v.guarded(v.search))
	mux.HandleFunc("GET /openadr3/programs/{id}", v.guarded(func(w http.ResponseWriter, r *http.Request) {
		if r.PathValue("id") != "44" {
			problem(w, http.StatusNotFound)
			return
		}
		fmt.Fprintf(w, `{"id": %q, "objectType": "PROGRAM", "programName": "flex", "payloadDescriptors":
			[{"objectType": "EVENT_PAYLOAD_DESCRIPTOR", "payloadType": "IMPORT_CAPACITY_LIMIT", "units": "KW"}]}`, r.PathValue("id"))
	}))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v.mu.Lock()
		defer v.mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	v.URL = server.URL + "/openadr3"
	return v
}

// Set replaces the events, each in JSON.
func (v *VTN) Set(events ...string) { v.with(func() { v.events = events }) }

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
	skip, _ := strconv.Atoi(q.Get("skip"))
	limit, err := strconv.Atoi(q.Get("limit"))
	if err != nil || limit > 50 || skip < 0 {
		problem(w, http.StatusBadRequest)
		return
	}
	found := []json.RawMessage{}
	for _, text := range v.events {
		var e struct {
			ProgramID string
			Targets   []string
		}
		named := json.Unmarshal([]byte(text), &e) == nil && len(e.Targets) > 0
		asked := slices.ContainsFunc(e.Targets, func(t string) bool { return slices.Contains(q["targets"], t) })
		if e.ProgramID == q.Get("programID") && (asked || (!named && !q.Has("targets"))) {
			found = append(found, json.RawMessage(text))
		}
	}
	found = found[min(skip, len(found)):]
	_ = json.NewEncoder(w).Encode(found[:min(limit, len(found))]) // An error means that the client has gone.
}
