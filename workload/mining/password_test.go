package mining

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestThePasswordReachesTheMiner(t *testing.T) {
	for _, c := range []struct{ command, password, want string }{
		{"trex -p {pool.password}", "", "trex -p x"},
		{"trex -p {pool.password}", "c=BTC,{node}", "trex -p c=BTC,{node}"},
		{"trex -p x", "c=BTC", "trex -p x"},
		{"sluice agent steer --pool {pool.endpoint}", "", "sluice agent steer --pool pool:1"},
		{"sluice agent steer --pool {pool.endpoint}", "c=BTC", "sluice agent steer --pool pool:1 --password=c=BTC"},
		{"sluice miner serial", "c=BTC", "sluice miner serial --password=c=BTC"},
		{"sluice practice miner --password {pool.password}", "c=BTC", "sluice practice miner --password c=BTC"},
	} {
		order := workload.MineOrder{Command: strings.Fields(c.command), Endpoints: []string{"pool:1"}, Password: c.password}
		var err error
		if order.Command, err = Resolved(order); err != nil {
			t.Fatal(err)
		}
		argv, err := Command(order, Local{})
		if got := strings.Join(argv, " "); err != nil || got != c.want {
			t.Errorf("%s with %q: got %q, %v, want %q", c.command, c.password, got, err, c.want)
		}
		other := order
		other.Password = "another"
		if SameProcess(order, other) {
			t.Errorf("%s: got the same process for another password, want a restart", c.command)
		}
	}
}
