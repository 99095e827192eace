package sessions

import (
	"os"
	"runtime/debug"
	"sync/atomic"
)

// manyAgents is from when on a server's memory matters less than its collections.
const manyAgents = 100

// seldom: this process is a server, which may choose how often garbage is collected.
var seldom atomic.Bool

// CollectSeldom suits the collector to a server's process. A small one stays within half
// as much again as is in use. Once many agents are connected, the heap may grow to four
// times that: most of it is then heartbeats, each gone at once, and a collection looks at
// the stacks of every agent's connection. The variable GOGC has the last word.
func CollectSeldom() {
	if os.Getenv("GOGC") == "" {
		seldom.Store(true)
		debug.SetGCPercent(50)
	}
}

func collectSeldom() {
	if seldom.CompareAndSwap(true, false) {
		debug.SetGCPercent(300)
	}
}
