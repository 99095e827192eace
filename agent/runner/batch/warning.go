package batch

import (
	"sync"
	"time"
)

// minLead puts a signal with @0 before the SIGTERM that the leader sends at the time limit.
const minLead = 500 * time.Millisecond

// warning is the timer of --signal. It follows the job's time limit, which a person may change
// and a suspension moves.
type warning struct {
	mu    sync.Mutex
	limit time.Duration // 0 means no limit.
	lead  time.Duration
	began time.Time
	send  func() // It is nil before the script runs.
	timer *time.Timer
}

// begin counts the limit from now.
func (w *warning) begin(send func(), lead time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.send, w.lead, w.began = send, max(lead, minLead), time.Now()
	w.resetTimer()
}

func (w *warning) set(limit time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.limit = limit
	w.resetTimer()
}

func (w *warning) resetTimer() {
	if w.timer != nil {
		w.timer.Stop()
	}
	if w.send != nil && w.limit > 0 {
		w.timer = time.AfterFunc(time.Until(w.began.Add(w.limit-w.lead)), w.send)
	}
}

func (w *warning) timeLimit() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.limit
}
