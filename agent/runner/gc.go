package runner

import (
	"os"
	"runtime/debug"
	"sync"
)

// ManyDevices is the number of network devices from which a process should spend memory to collect garbage
// less often.
const ManyDevices = 100

// ReduceGC lets the heap grow to four times the live data, because nearly all of it is short-lived
// device responses. The variable GOGC takes precedence.
var ReduceGC = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(300)
	}
})
