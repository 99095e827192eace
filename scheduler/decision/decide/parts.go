package decide

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// InParts calls do in parallel for ranges that together cover 0 to n, and waits for all calls. No range is shorter
// than least, so small tasks stay on the caller's goroutine. The ranges depend on the machine. The result does
// not, as long as do reads nothing that another call writes, and writes only within its own range.
// A panic in do reaches the caller, after all calls have ended.
func InParts(n, least int, do func(from, to int)) {
	parts := n / max(1, least)
	if parts > 1 {
		parts = min(parts, runtime.GOMAXPROCS(0))
	}
	if parts <= 1 {
		do(0, n)
		return
	}
	panics := make(chan string, parts)
	run := func(i int) {
		defer func() {
			var trace string
			if value := recover(); value != nil {
				trace = fmt.Sprintf("%v\n%s", value, debug.Stack())
			}
			panics <- trace
		}()
		do(n*i/parts, n*(i+1)/parts)
	}
	for i := 1; i < parts; i++ {
		go run(i)
	}
	run(0)
	var first string
	for range parts {
		first = cmp.Or(first, <-panics)
	}
	if first != "" {
		panic(first)
	}
}
