package mining

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// DefaultPassword is what miners send to a pool that has no password.
const DefaultPassword = "x"

// NamesPassword reports whether a command has a placeholder for the pool's password.
func NamesPassword(command []string) bool { return uses(command, "{pool.password") }

func passwordOf(order workload.MineOrder) string { return cmp.Or(order.Password, DefaultPassword) }

// ownMiners are the subcommands of Sluice that mine. Each has the flag --password.
var ownMiners = [][]string{{"agent", "steer"}, {"miner", "serial"}, {"practice", "miner"}}

func isOwnMiner(command []string) bool {
	return len(command) > 2 && slices.ContainsFunc(ownMiners, func(verb []string) bool { return slices.Equal(verb, command[1:3]) })
}

// TakesPassword reports whether the pool's password reaches the program of a command.
func TakesPassword(command []string) bool { return NamesPassword(command) || isOwnMiner(command) }

// withPassword gives the pool's password to Sluice's own miners, whose documents need not name it.
func withPassword(argv []string, order workload.MineOrder) []string {
	if order.Password == "" || NamesPassword(order.Command) || !isOwnMiner(order.Command) {
		return argv
	}
	return append(argv, "--password="+order.Password)
}
