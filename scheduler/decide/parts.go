package decide

import "runtime"

// InParts calls do in parallel for ranges that together cover 0 to n, and waits for all calls. No range is shorter
// than least, so small tasks stay on the caller's goroutine. The ranges depend on the machine. The result does
// not, as long as do reads nothing that another call writes, and writes only within its own range.
func InParts(n, least int, do func(from, to int)) {
	parts := n / max(1, least)
	if parts > 1 {
		parts = min(parts, runtime.GOMAXPROCS(0))
	}
	if parts <= 1 {
		do(0, n)
		return
	}
	done := make(chan struct{}, parts)
	for i := 1; i < parts; i++ {
		go func() {
			do(n*i/parts, n*(i+1)/parts)
			done <- struct{}{}
		}()
	}
	do(0, n/parts)
	for range parts - 1 {
		<-done
	}
}
