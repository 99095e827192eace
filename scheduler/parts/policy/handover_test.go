package policy

import (
	"testing"
	"time"
)

// If every link to etcd flaps, a server still limits how often it hands over.
func TestRelayBacksOff(t *testing.T) {
	var r handoverBackoff
	now := time.Unix(1_800_000_000, 0)
	if !r.allows(now) {
		t.Error("the first is held back")
	}
	handed := 0
	for range 24 * 3600 {
		now = now.Add(time.Second)
		if r.allows(now) {
			r.record(now)
			handed++
		}
	}
	if handed < 20 || handed > 32 { // Six come while the pause grows to an hour, then one an hour.
		t.Errorf("%d times in a day", handed)
	}
	now = now.Add(3 * maxHandoverPause)
	r.record(now)
	if r.allows(now.Add(minHandoverPause-1)) || !r.allows(now.Add(minHandoverPause)) {
		t.Errorf("after a quiet time the pause is %s", r.pause)
	}
}
