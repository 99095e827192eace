package openadr

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/gridtest"
	"github.com/sluice-project/sluice/workload"
)

func connect(t *testing.T) (*gridtest.VTN, *Client) {
	vtn, conf := gridtest.NewVTN(t), conf
	conf.URL, conf.Targets = vtn.URL+"/", nil
	c := NewClient(&conf, &http.Transport{}, gridtest.User, func() (string, error) { return gridtest.Password, nil })
	t.Cleanup(c.Close)
	return vtn, c
}

func TestClient(t *testing.T) {
	vtn, c := connect(t)
	c.conf.Targets = conf.Targets
	var events []string
	for i := range 100 { // These fill two pages.
		events = append(events, event(fmt.Sprint("price", i), "", "PRICE 0.2"))
	}
	vtn.Set(append(events, `{"id": "odd", "programID": "44", "priority": "high"}`, event("a", at("13:00", "PT1H"), "LIMIT 7"), event("b", `"targets": ["north"],`+at("14:00", "PT1H"), "SIMPLE 1"))...)
	for range 2 {
		got, err := c.Events(t.Context(), noon)
		if text := told(Limits(got, &conf, noon)); err != nil || !strings.HasPrefix(text, "a 13:00-14:00 7000, b 14:00-15:00 800, odd: ") {
			t.Errorf("%s, %v", text, err)
		}
		vtn.Revoke()
	}
	c.secret = func() (string, error) { return "mistyped", nil }
	if _, err := c.Events(t.Context(), noon); workload.KindOf(err) != workload.Denied || strings.Contains(err.Error(), "mistyped") {
		t.Errorf("with another secret: %v", err)
	}
}

func TestAMistypedProgramIsNoQuietDay(t *testing.T) {
	for program, unknown := range map[string]bool{"44": false, "flex": true} {
		_, c := connect(t)
		c.conf.Program = program
		if events, err := c.Events(t.Context(), noon); err != nil || len(events) > 0 || (c.CheckProgram(t.Context()) != nil) != unknown {
			t.Errorf("%s: %v, %v, %v", program, events, err, c.CheckProgram(t.Context()))
		}
	}
}

func TestOldEventsBlockNoNewOne(t *testing.T) {
	vtn, c := connect(t)
	var past []string
	for i := range maxEvents + 1 {
		past = append(past, event(fmt.Sprint(i), at("2027-01-01T00:00:00Z", "PT15M"), "SIMPLE 1"))
	}
	vtn.SetPast(past...)
	vtn.Set(event("a", at("13:00", "PT1H"), "SIMPLE 1"))
	if got, err := c.Events(t.Context(), noon); err != nil || len(got) != 1 || vtn.Requests() > 3 {
		t.Errorf("version 3.1: got %d events in %d requests and %v, want one in 3", len(got), vtn.Requests(), err)
	}
	vtn.RefuseActive()
	if got, err := c.Events(t.Context(), noon); err != nil || len(got) != 1 {
		t.Errorf("version 3.0: got %d events and %v, want one", len(got), err)
	}
}

func TestEndedEventsAreKeptAndCancelledOnesGo(t *testing.T) {
	vtn, c := connect(t)
	vtn.Set(event("ends", at("11:00", "PT90M"), "SIMPLE 1"), event("shortened", at("11:00", "PT9H"), "SIMPLE 1"), event("cancelled", at("11:00", "PT9H"), "SIMPLE 1"))
	if _, err := c.Events(t.Context(), noon); err != nil {
		t.Fatal(err)
	}
	vtn.Set()
	vtn.SetPast(event("shortened", at("11:00", "PT100M"), "SIMPLE 2"))
	got, err := c.Events(t.Context(), noon+workload.HourMillis)
	if text, want := told(Limits(got, &conf, noon)), "shortened 11:00-12:40 300"; err != nil || len(got) != 2 || text != want {
		t.Errorf("got %d events, %s and %v, want 2 and %s", len(got), text, err, want)
	}
}

func TestScopesAreAskedFor(t *testing.T) {
	vtn, c := connect(t)
	vtn.NeedScopes("read_targets write_reports")
	if _, err := c.Events(t.Context(), noon); workload.KindOf(err) != workload.Denied {
		t.Errorf("without scopes: got %v, want a refusal", err)
	}
	c.conf.Scopes = []string{"read_targets", "write_reports"}
	if _, err := c.Events(t.Context(), noon); err != nil {
		t.Errorf("with scopes: %v", err)
	}
}

func TestTheClientWaitsAsTold(t *testing.T) {
	for _, retryAfter := range []string{"600", time.Now().Add(72 * time.Hour).UTC().Format(http.TimeFormat)} {
		vtn, c := connect(t)
		vtn.Throttle(retryAfter)
		for range 2 {
			if _, err := c.Events(t.Context(), noon); workload.KindOf(err) != workload.Exhausted || vtn.Requests() != 1 {
				t.Errorf("%s: got %v after %d requests, want a pause after one", retryAfter, err, vtn.Requests())
			}
			vtn.Throttle("")
		}
		transport := c.http.Transport.(*patientTransport)
		if wait := time.Until(transport.until); wait > maxWait {
			t.Errorf("%s: it waits %s, want at most %s", retryAfter, wait, maxWait)
		}
		transport.until = time.Now()
		if _, err := c.Events(t.Context(), noon); err != nil {
			t.Errorf("%s: after the pause: %v", retryAfter, err)
		}
	}
}
