package policy

import (
	"testing"
	"time"
)

// The ways to etcd may come and go everywhere: a server hands on at most so often.
func TestRelayBacksOff(t *testing.T) {
	var r relay
	now := time.Unix(1_800_000_000, 0)
	if !r.may(now) {
		t.Error("the first is held back")
	}
	handed := 0
	for range 24 * 3600 {
		now = now.Add(time.Second)
		if r.may(now) {
			r.handed(now)
			handed++
		}
	}
	if handed < 20 || handed > 32 { // six while the pause grows to an hour, then one an hour
		t.Errorf("%d times in a day", handed)
	}
	now = now.Add(3 * relayMax)
	r.handed(now)
	if r.may(now.Add(relayMin-1)) || !r.may(now.Add(relayMin)) {
		t.Errorf("after a quiet time the pause is %s", r.pause)
	}
}
