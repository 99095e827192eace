package decide

import "runtime"

// InParts calls do for ranges that together cover 0 to n, side by side on all processors, and
// returns when all calls have. A range is no shorter than least, so small jobs stay on the
// caller's processor.
//
// The ranges depend on the machine. A result does not, as long as do reads only figures that no
// call writes, and writes only to the places of its own range.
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
