package api

import (
	"cmp"
	"sync"
	"time"
)

// lately keeps answers that many pages ask for at once. Each serves for ten times as long
// as it took to make: in a small fleet for no time worth the name, in a large one so that
// any number of pages takes no more than a tenth of a processor.
type lately[T any] struct {
	// late is for how long after that an answer still serves where making another takes
	// longer than a person wants to wait: it is made behind.
	late time.Duration
	most time.Duration // that an answer serves, if shorter than latelyMost

	mu   sync.Mutex
	made map[string]*madeAnswer[T]
}

type madeAnswer[T any] struct {
	value   T
	until   time.Time
	slow    bool
	renewed bool // somebody makes the next
}

const (
	latelyTimes = 10
	latelyMost  = 10 * time.Second
	latelySlow  = 50 * time.Millisecond
)

// get returns what was made for a key, or makes it. Who asks meanwhile waits for the same.
// What it returns is shared, and must not be changed.
func (l *lately[T]) get(key string, make func() T) T {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.made[key]
	switch {
	case m == nil:
	case time.Now().Before(m.until):
		return m.value
	case m.slow:
		if !m.renewed {
			m.renewed = true
			go func() {
				begun := time.Now()
				value := make()
				l.mu.Lock()
				defer l.mu.Unlock()
				l.keep(key, value, time.Since(begun))
			}()
		}
		return m.value
	}
	begun := time.Now()
	value := make()
	l.keep(key, value, time.Since(begun))
	return value
}

// keep is called with the lock.
func (l *lately[T]) keep(key string, value T, took time.Duration) {
	life := min(latelyTimes*took, cmp.Or(l.most, latelyMost))
	m := &madeAnswer[T]{value: value, until: time.Now().Add(life), slow: l.late > 0 && took > latelySlow}
	if m.slow {
		life += l.late
	}
	if l.made == nil {
		l.made = map[string]*madeAnswer[T]{}
	}
	l.made[key] = m
	time.AfterFunc(life, func() { // nothing is kept for pages that have gone
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.made[key] == m {
			delete(l.made, key)
		}
	})
}
