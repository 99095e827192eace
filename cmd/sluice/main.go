// Command sluice is the whole product in one binary: the scheduler's server,
// the agent on every node, and the verbs that people type. Each noun
// is a package; root.go lists their commands.
package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
)

func main() {
	// A dependency links Go's heap profiler in, which nothing here reads. It would keep a record of every
	// call stack that it samples, so that a daemon's memory grows for hours.
	runtime.MemProfileRate = 0
	if code, ran := runJobProcess(os.Args); ran {
		os.Exit(code)
	}
	// Most verbs end before there is garbage worth collecting. What lives longer collects as usual,
	// and a daemon from the beginning: it would keep the memory.
	if os.Getenv("GOGC") == "" && (len(os.Args) < 2 || !slices.Contains([]string{"server", "agent", "dev"}, os.Args[1])) {
		usual := debug.SetGCPercent(400)
		if len(os.Args) < 2 || os.Args[1] != "sim" { // A replay has a small heap and much garbage.
			time.AfterFunc(2*time.Second, func() { debug.SetGCPercent(usual) })
		}
	}
	os.Exit(run(os.Args, os.Stdin, cli.Guard(os.Stdout), cli.Guard(os.Stderr)))
}
