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

// The dashboard repeats the same GET requests. A client that names the response it already has therefore
// receives only a delta (RFC 3229). Other clients receive the whole response.

const (
	deltaEncoding    = "sluice-changes"
	cacheTTL         = time.Minute
	maxCacheBytes    = 32 << 20
	maxResponseBytes = 4 << 20
)

// deltaCache keeps recent responses as bases for deltas. A key combines the caller, the URL and the
// response's digest.
type deltaCache struct {
	mu      sync.Mutex
	size    int
	entries map[string]cachedResponse
}

type cachedResponse struct {
	body   []byte
	expiry *time.Timer
}

// get returns a cached response and renews its TTL. It returns nil if there is none.
func (c *deltaCache) get(key string) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, ok := c.entries[key]
	if ok {
		a.expiry.Reset(cacheTTL)
	}
	return a.body
}

// put caches a response and reports whether there was room for it.
func (c *deltaCache) put(key string, body []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached, ok := c.entries[key]; ok {
		cached.expiry.Reset(cacheTTL)
		return true
	}
	if len(body) > maxResponseBytes || c.size+len(body) > maxCacheBytes {
		return false
	}
	if c.entries == nil {
		c.entries = map[string]cachedResponse{}
	}
	c.size += len(body)
	c.entries[key] = cachedResponse{body, time.AfterFunc(cacheTTL, func() { c.evict(key) })}
	return true
}

func (c *deltaCache) evict(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.size -= len(c.entries[key].body)
	delete(c.entries, key)
}

// withDeltas replaces a JSON response by a delta if the client asks for one.
func (c *deltaCache) withDeltas(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			w.Header().Add("Vary", "A-IM")
		}
		if r.Method != http.MethodGet || !headerAccepts(r, "A-IM", deltaEncoding) {
			next.ServeHTTP(w, r)
			return
		}
		buf := &bufferedWriter{ResponseWriter: w, code: http.StatusOK}
		next.ServeHTTP(buf, r)
		if buf.streaming {
			return
		}
		body, code := buf.body.Bytes(), buf.code
		if code == http.StatusOK && w.Header().Get("Content-Type") == "application/json" {
			code, body = c.encode(w.Header(), r, body)
		}
		w.WriteHeader(code)
		_, _ = w.Write(body) // A write fails only if the client has disconnected.
	})
}

// encode caches the response and returns the status and body to send. The body is a delta if the client's
// previous response is still cached.
func (c *deltaCache) encode(header http.Header, r *http.Request, body []byte) (int, []byte) {
	scope := sha256.Sum256([]byte(r.Header.Get("Authorization") + "\x00" + r.URL.RequestURI() + "\x00"))
	key := func(tag string) string { return string(scope[:]) + tag }
	sum := sha256.Sum256(body)
	tag := `"` + hex.EncodeToString(sum[:12]) + `"`
	if !c.put(key(tag), body) {
		return http.StatusOK, body
	}
	header.Set("ETag", tag)
	baseTag := r.Header.Get("If-None-Match")
	base := c.get(key(baseTag))
	if base == nil {
		return http.StatusOK, body
	}
	header.Set("IM", deltaEncoding)
	header.Set("Delta-Base", baseTag)
	return http.StatusIMUsed, Delta(bytes.TrimSpace(base), bytes.TrimSpace(body))
}

// headerAccepts reports whether a list header, such as Accept-Encoding, contains name and does not refuse it
// with q=0.
func headerAccepts(r *http.Request, header, name string) bool {
	for _, line := range r.Header.Values(header) {
		for item := range strings.SplitSeq(line, ",") {
			word, quality, _ := strings.Cut(strings.TrimSpace(item), ";")
			if strings.EqualFold(strings.TrimSpace(word), name) && strings.ReplaceAll(quality, " ", "") != "q=0" {
				return true
			}
		}
	}
	return false
}
