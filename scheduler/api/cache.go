package api

import (
	"cmp"
	"sync"
	"time"
)

// cache holds answers that many pages request at once. An answer stays valid for ten times as long as
// it took to compute, so any number of pages uses at most a tenth of a processor.
type cache[T any] struct {
	// staleFor is how long a slow answer is still served after it expires, while the next is computed in the
	// background.
	staleFor time.Duration
	maxTTL   time.Duration // If set, it replaces cacheMaxTTL.

	mu      sync.Mutex
	entries map[string]*cacheEntry[T]
}

type cacheEntry[T any] struct {
	value   T
	until   time.Time
	slow    bool
	renewed bool // The next value is being computed.
}

const (
	cacheTTLFactor = 10
	cacheMaxTTL    = 10 * time.Second
	cacheSlow      = 50 * time.Millisecond
)

// get returns the cached value of a key, or computes it. Concurrent callers wait for the same value,
// which is shared and must not be changed.
func (l *cache[T]) get(key string, make func() T) T {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.entries[key]
	switch {
	case m == nil:
	case time.Now().Before(m.until):
		return m.value
	case m.slow:
		if !m.renewed {
			m.renewed = true
			go l.renew(key, make)
		}
		return m.value
	}
	begun := time.Now()
	value := make()
	l.store(key, value, time.Since(begun))
	return value
}

// renew computes a value in the background. A panic drops the stale value, so that the next caller
// repeats the computation, and the panic fails that call instead of the server.
func (l *cache[T]) renew(key string, compute func() T) {
	defer func() {
		if recover() != nil {
			l.mu.Lock()
			defer l.mu.Unlock()
			delete(l.entries, key)
		}
	}()
	begun := time.Now()
	value := compute()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.store(key, value, time.Since(begun))
}

// store caches a value. The caller holds the lock.
func (l *cache[T]) store(key string, value T, took time.Duration) {
	life := min(cacheTTLFactor*took, cmp.Or(l.maxTTL, cacheMaxTTL))
	m := &cacheEntry[T]{value: value, until: time.Now().Add(life), slow: l.staleFor > 0 && took > cacheSlow}
	if m.slow {
		life += l.staleFor
	}
	if l.entries == nil {
		l.entries = map[string]*cacheEntry[T]{}
	}
	l.entries[key] = m
	time.AfterFunc(life, func() { // nothing is kept for pages that have gone
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.entries[key] == m {
			delete(l.entries, key)
		}
	})
}
