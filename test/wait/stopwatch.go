package wait

import "time"

// Timed returns how long f takes, without the time in which the machine lets this program starve.
func Timed(f func()) time.Duration {
	const tick = 20 * time.Millisecond
	ticker := time.NewTicker(tick) // It drops the ticks that nobody receives.
	defer ticker.Stop()
	elapsed := make(chan time.Duration)
	go func() {
		for sum := time.Duration(0); ; sum += tick {
			select {
			case <-ticker.C:
			case elapsed <- sum:
				return
			}
		}
	}()
	f()
	return <-elapsed
}
