package rest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Answers to GET are compressed for those who say that they can read that, and those who
// name the answer that they have are sent what has changed since (RFC 3229): a page asks
// the same again and again. Everybody else gets what they always got.

const (
	onlyChanges = "sluice-changes"
	keepSent    = time.Minute
	mostSent    = 32 << 20 // bytes that are kept of all
	mostOfOne   = 4 << 20
)

// sent keeps answers for a while after somebody last asked, so that the next one can be told
// as a change. Each is known by who asked for what, and by its own digest.
type sent struct {
	mu   sync.Mutex
	size int
	by   map[string]sentAnswer
}

type sentAnswer struct {
	body []byte
	end  *time.Timer
}

// get returns an answer that is kept, and keeps it on; nil where there is none.
func (s *sent) get(key string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	a, ok := s.by[key]
	if ok {
		a.end.Reset(keepSent)
	}
	return a.body
}

// keep reports whether there was room.
func (s *sent) keep(key string, body []byte) bool {
	if s.get(key) != nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(body) > mostOfOne || s.size+len(body) > mostSent {
		return false
	}
	if s.by == nil {
		s.by = map[string]sentAnswer{}
	}
	s.size += len(body)
	s.by[key] = sentAnswer{body, time.AfterFunc(keepSent, func() { s.forget(key) })}
	return true
}

func (s *sent) forget(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.size -= len(s.by[key].body)
	delete(s.by, key)
}

// short makes answers short.
func (s *sent) short(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			w.Header().Add("Vary", "A-IM")
		}
		if r.Method != http.MethodGet || !accepts(r, "A-IM", onlyChanges) {
			next.ServeHTTP(w, r)
			return
		}
		h := &heldBack{ResponseWriter: w, code: http.StatusOK}
		next.ServeHTTP(h, r)
		if h.streams {
			return
		}
		body, code := h.body.Bytes(), h.code
		if code == http.StatusOK && w.Header().Get("Content-Type") == "application/json" {
			code, body = s.changed(w.Header(), r, body)
		}
		w.WriteHeader(code)
		_, _ = w.Write(body) // the reader has gone
	})
}

// changed returns what to send to one who has an earlier answer, or may have this one later.
func (s *sent) changed(head http.Header, r *http.Request, body []byte) (int, []byte) {
	who := sha256.Sum256([]byte(r.Header.Get("Authorization") + "\x00" + r.URL.RequestURI() + "\x00"))
	key := func(tag string) string { return string(who[:]) + tag }
	sum := sha256.Sum256(body)
	tag := `"` + hex.EncodeToString(sum[:12]) + `"`
	if !s.keep(key(tag), body) {
		return http.StatusOK, body
	}
	head.Set("ETag", tag)
	had := r.Header.Get("If-None-Match")
	before := s.get(key(had))
	if before == nil {
		return http.StatusOK, body
	}
	head.Set("IM", onlyChanges)
	head.Set("Delta-Base", had)
	return http.StatusIMUsed, Delta(bytes.TrimSpace(before), bytes.TrimSpace(body))
}

// accepts reports whether a header names one of several.
func accepts(r *http.Request, header, name string) bool {
	for _, line := range r.Header.Values(header) {
		for one := range strings.SplitSeq(line, ",") {
			word, quality, _ := strings.Cut(strings.TrimSpace(one), ";")
			if strings.EqualFold(strings.TrimSpace(word), name) && strings.ReplaceAll(quality, " ", "") != "q=0" {
				return true
			}
		}
	}
	return false
}
