package sessions

import (
	"os"
	"runtime/debug"
	"sync/atomic"
)

// manyAgents is the number of agents from which garbage collection costs more than memory does.
const manyAgents = 100

// gcTunable is set in a server process that may still relax the garbage collector.
var gcTunable atomic.Bool

// TuneGC tunes the garbage collector for a server. A small server's heap stays within 1.5
// times its live data. With many agents it may grow to four times that, because most garbage is
// short-lived heartbeats and each collection scans every connection's stacks. GOGC overrides both
// settings.
func TuneGC() {
	if os.Getenv("GOGC") == "" {
		gcTunable.Store(true)
		debug.SetGCPercent(50)
	}
}

func relaxGC() {
	if gcTunable.CompareAndSwap(true, false) {
		debug.SetGCPercent(300)
	}
}
