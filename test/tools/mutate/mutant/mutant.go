// Package mutant is the switch that the mutate command compiles into mutated files.
package mutant

import (
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
)

const (
	// ActiveVariable holds the number of the mutant that is switched on.
	ActiveVariable = "MUTANT_ACTIVE"
	// TraceVariable names a file that gets the number of each mutant that the process reaches.
	TraceVariable = "MUTANT_TRACE"
	// Max is the highest number. Numbers begin at 1.
	Max = 1 << 16
)

var (
	active, _ = strconv.Atoi(os.Getenv(ActiveVariable))
	trace, _  = os.OpenFile(os.Getenv(TraceVariable), os.O_WRONLY|os.O_APPEND, 0)
	reached   [Max + 1]atomic.Bool
)

// On reports whether the mutant is switched on.
func On(number int) bool {
	if trace != nil {
		record(number)
	}
	return number == active
}

func record(number int) {
	if !reached[number].Load() {
		reached[number].Store(true)
		fmt.Fprintln(trace, number)
	}
}
