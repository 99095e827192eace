package api

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/api/rest"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// ask sends a GET with headers as they are, and reads the body as it comes.
func (s *site) ask(path string, role identity.Role, headers ...string) (*http.Response, string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), "GET", s.url+path, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+s.tokens[role])
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	client := &http.Client{Transport: &http.Transport{DisableCompression: true}}
	defer client.CloseIdleConnections()
	resp, err := client.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	var body io.Reader = resp.Body
	if resp.Header.Get("Content-Encoding") == "gzip" {
		if body, err = gzip.NewReader(resp.Body); err != nil {
			s.t.Fatal(err)
		}
	}
	text, err := io.ReadAll(body)
	if err != nil {
		s.t.Fatal(err)
	}
	return resp, string(text)
}

// Who asks as ever gets what they ever got; the short forms are for those who name them.
func TestShortAnswersAreAskedFor(t *testing.T) {
	s := serve(t)
	plain, want := s.ask("/api/v1/gpus", identity.Viewer)
	if plain.StatusCode != http.StatusOK || plain.Header.Get("Content-Encoding") != "" || plain.Header.Get("ETag") != "" || !strings.Contains(want, `"n01/0"`) {
		t.Fatalf("%d %v %.300s", plain.StatusCode, plain.Header, want)
	}
	if zipped, got := s.ask("/api/v1/gpus", identity.Viewer, "Accept-Encoding", "br, gzip;q=0.5"); zipped.Header.Get("Content-Encoding") != "gzip" || got != want ||
		zipped.ContentLength <= 0 || zipped.ContentLength > int64(len(want)/4) {
		t.Errorf("%d of %d bytes, %v", zipped.ContentLength, len(want), zipped.Header)
	}
	if refused, _ := s.ask("/api/v1/gpus", identity.Viewer, "Accept-Encoding", "gzip;q=0"); refused.Header.Get("Content-Encoding") != "" {
		t.Error("compressed for one who cannot read that")
	}
}

func TestChangesSinceTheLastAnswer(t *testing.T) {
	s := serve(t)
	first, before := s.ask("/api/v1/gpus", identity.Viewer, "A-IM", "sluice-changes")
	tag := first.Header.Get("ETag")
	if first.StatusCode != http.StatusOK || tag == "" {
		t.Fatalf("%d %v", first.StatusCode, first.Header)
	}
	s.apply("{kind: Override, name: stop, use: park, reason: heat}")
	s.work()
	then, change := s.ask("/api/v1/gpus", identity.Viewer, "A-IM", "sluice-changes", "If-None-Match", tag)
	_, now := s.ask("/api/v1/gpus", identity.Viewer)
	if then.StatusCode != http.StatusIMUsed || then.Header.Get("IM") != "sluice-changes" || then.Header.Get("Delta-Base") != tag || then.Header.Get("ETag") == tag {
		t.Fatalf("%d %v", then.StatusCode, then.Header)
	}
	if want := rest.Delta([]byte(strings.TrimSpace(before)), []byte(strings.TrimSpace(now))); change != string(want) {
		t.Errorf("got the delta %s, want %s", change, want)
	}
	// Another person's answer, another question's, and one that nobody knows are no base.
	for what, got := range map[string]*http.Response{
		"somebody else": first2(s.ask("/api/v1/gpus", identity.Operator, "A-IM", "sluice-changes", "If-None-Match", tag)),
		"another list":  first2(s.ask("/api/v1/nodes", identity.Viewer, "A-IM", "sluice-changes", "If-None-Match", tag)),
		"an old answer": first2(s.ask("/api/v1/gpus", identity.Viewer, "A-IM", "sluice-changes", "If-None-Match", `"of another life"`)),
	} {
		if got.StatusCode != http.StatusOK {
			t.Errorf("%s: %d", what, got.StatusCode)
		}
	}
	if refused, text := s.ask("/api/v1/jobs/99999", identity.Viewer, "A-IM", "sluice-changes"); refused.StatusCode != http.StatusNotFound || !json.Valid([]byte(text)) {
		t.Errorf("%d %s", refused.StatusCode, text)
	}
}

func first2[A, B any](a A, _ B) A { return a }

// A stream reaches its reader line by line, so it is never compressed.
func TestStreamsAreNotCompressed(t *testing.T) {
	s := serve(t)
	logs := "/api/v1/jobs/" + s.submit(4) + "/logs"
	s.work()
	for _, path := range []string{logs, logs + "?plain=true"} {
		for _, deltas := range []string{"", "sluice-changes"} {
			res, body := s.ask(path, identity.Admin, "Accept-Encoding", "gzip", "A-IM", deltas)
			if res.Header.Get("Content-Encoding") != "" || res.Header.Get("No-Gzip-Compression") != "" || len(body) < 100<<10 {
				t.Errorf("%s with A-IM %q: got %d bytes with %v, want the whole log uncompressed", path, deltas, len(body), res.Header)
			}
		}
	}
}

// A browser asks for compression and for deltas in the same request.
func TestCompressedAnswersKeepTheirETag(t *testing.T) {
	s := serve(t)
	first, _ := s.ask("/api/v1/gpus", identity.Viewer, "Accept-Encoding", "gzip, zstd", "A-IM", "sluice-changes")
	if got := first.Header.Get("Content-Encoding"); got != "gzip" {
		t.Errorf("got the encoding %q, want gzip", got)
	}
	again, body := s.ask("/api/v1/gpus", identity.Viewer, "Accept-Encoding", "gzip, zstd", "A-IM", "sluice-changes", "If-None-Match", first.Header.Get("ETag"))
	if again.StatusCode != http.StatusIMUsed || !json.Valid([]byte(body)) {
		t.Errorf("got %d %s, want 226 with a delta", again.StatusCode, body)
	}
}

// The dashboard paces its polling by Content-Length, which net/http sets only for short bodies.
func TestLongCompressedAnswersHaveALength(t *testing.T) {
	res, body := serve(t).ask("/api/openapi.json", identity.Viewer, "Accept-Encoding", "gzip")
	if res.ContentLength < 4<<10 || res.ContentLength > int64(len(body)/2) {
		t.Errorf("got the length %d for %d bytes, want that of the compressed body", res.ContentLength, len(body))
	}
}
