package notify

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify/notifytest"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHeartbeatReadsTheServicesAnswer(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{200, "OK", ""},
		{200, `{"ok":true}`, ""},
		{200, "OK (not found)", "does not know this URL"},
		{200, "OK (rate limited)", "too many"},
		{200, `{"ok":false,"msg":"secret"}`, "does not know this URL"},
		{200, "<!DOCTYPE html><html>", "web page"},
		{404, "secret", "404 Not Found"},
		{302, "", "follows no redirection"},
	} {
		service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			expect.Equal(t, "request", r.Method+" "+r.RequestURI, "GET /api/push/secret?status=up")
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		}))
		r := Receiver{Name: "pulse", Kind: KindHeartbeat, Secret: service.URL + "/api/push/secret?status=up"}
		expect.NoError(t, r.Check())
		err := Sender{}.Send(t.Context(), r.Entry(), TestMessage(r.Entry(), time.Now()))
		service.Close()
		if c.want == "" {
			expect.NoError(t, err)
			continue
		}
		says(t, c.body, err, c.want)
		expect.Equal(t, "the error shows the secret", strings.Contains(fmt.Sprint(err), "secret"), false)
	}
}

func TestBadHeartbeatsAreRefused(t *testing.T) {
	const address = "https://hc.example.org/key"
	for want, r := range map[string]Receiver{
		"whole URL":      {Secret: "hc.example.org/key"},
		"link-local":     {Secret: "http://[fe80::1]/key"},
		"no messages":    {Secret: address, About: []Category{Critical}},
		"less than":      {Secret: address, Every: time.Second},
		"format belongs": {Secret: address, Format: asText},
	} {
		r.Kind = KindHeartbeat
		says(t, want, r.Check(), want)
	}
}

func TestAHeartbeatInTheFile(t *testing.T) {
	c, err := read(t, "to: [{heartbeat: 'https://hc.example.org/key'}]")
	expect.NoError(t, err)
	expect.Equal(t, "destination", c.Routes()[0].Destination(), "heartbeat at hc.example.org")
	_, err = read(t, "to: [{heartbeat: 'https://hc.example.org/key', webhook: 'https://chat.example.org/x'}]")
	says(t, "with a webhook", err, "an entry of its own")
}

func TestNtfyGetsPlainText(t *testing.T) {
	expect.Equal(t, "format", formatOf(&url.URL{Host: "ntfy.sh"}), asText)
	expect.Equal(t, "format with a template", formatOf(&url.URL{Host: "ntfy.sh", RawQuery: "tpl=yes"}), asJSON)
	long := Message{Notices: []Notice{{Title: "rig: too hot", Text: strings.Repeat("€", maxPlainBytes)}}}
	text, err := payload(asText, "c1", "https://sluice.example.org/", long)
	expect.NoError(t, err)
	if len(text) > maxPlainBytes || !strings.HasPrefix(string(text), "Sluice c1: rig: too hot\n") || !strings.HasSuffix(string(text), "/incidents") {
		t.Errorf("got %d bytes %q, want at most %d from the subject to the link", len(text), text, maxPlainBytes)
	}
}

func TestAMessageFollowsAGroupToItsSupergroup(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if request, _ := io.ReadAll(r.Body); strings.Contains(string(request), `"chat_id":-1005,`) {
			fmt.Fprint(w, `{"ok":true,"result":{}}`)
			return
		}
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"ok":false,"error_code":400,"parameters":{"migrate_to_chat_id":-1005}}`)
	}))
	defer api.Close()
	r := Receiver{Name: "group", Kind: KindTelegram, Secret: notifytest.Token, Chat: "-5", API: api.URL}
	expect.NoError(t, r.Check())
	expect.Equal(t, "default interval", r.Every, time.Minute)
	expect.NoError(t, Sender{}.Send(t.Context(), r.Entry(), TestMessage(r.Entry(), time.Now())))
}

func TestAHeartbeatInTheFileStandsAlone(t *testing.T) {
	const address = "https://hc.example.org/key"
	for _, r := range []Route{{Telegram: &Telegram{}}, {As: asText}, {Mail: []string{"ops@example.org"}}, {Owners: true}, {Domain: "example.org"},
		{From: "a@example.org"}} {
		r.Heartbeat = address
		says(t, fmt.Sprintf("%+v", r), r.check(), "an entry of its own")
	}
	says(t, "no URL", (&Route{Heartbeat: "hc.example.org"}).check(), "heartbeat: ")

	c, err := read(t, fmt.Sprintf("to: [{heartbeat: '%s'}, {heartbeat: '%[1]s2', every: %s}]", address, minInterval))
	expect.NoError(t, err)
	var shown []Receiver
	for _, r := range c.Routes() {
		shown = append(shown, r.Shown())
	}
	expect.Equal(t, "receivers", shown, []Receiver{{Kind: KindHeartbeat, Every: defaultHeartbeat}, {Kind: KindHeartbeat, Every: minInterval}})
}

func TestAHeartbeatsStatusChoosesItsAdvice(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusTooManyRequests: "choose a longer time between calls",
		http.StatusBadGateway:      webhookAdvice(Route{}, http.StatusBadGateway),
		http.StatusForbidden:       "copy the URL again",
	} {
		if got := workload.NextOf(readHeartbeatReply(status, nil)); !strings.HasPrefix(got, want) {
			t.Errorf("%d: got %q, want %q", status, got, want)
		}
	}
	expect.Equal(t, "JSON without a verdict", readHeartbeatReply(http.StatusOK, []byte(`{"status":"up"}`)), nil)
}
