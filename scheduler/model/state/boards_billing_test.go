package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The contract names the whole node, so the new board pays a fee of its own until the replacement.
func TestARepairRefundsOnlyABoardThatCameAfterItsMachineWent(t *testing.T) {
	old, interim := board("n1/0", oldBoard, "acme"), board("n1/1", newBoard, "acme")
	for name, c := range map[string]struct {
		before   workload.Instant // The board is listed so long before the machine falls silent.
		refunded bool
	}{
		"at the same time":           {0, true},
		"as early as a node may lag": {maxGoneDelay, true},
		"while the machine answered": {maxGoneDelay + 1, false},
	} {
		cluster := newBoardCluster(t, old, boardContract("acme", "{node: n1}"))
		cluster.at += 100 * workload.HourMillis
		listed := cluster.at
		cluster.lists("n1", old, interim)
		cluster.at += c.before
		cluster.lists("n1", silentBoard(old), interim)
		cluster.at = listed + 50*workload.HourMillis
		cluster.lists("n1", silentBoard(old), interim)
		cluster.do(replaceBoard())

		want := Repair{Owner: "acme", Site: "north", Former: []MachineName{{"n1/0", oldBoard}}, Machine: MachineName{"n1/0", newBoard},
			From: cluster.at, Until: cluster.at}
		if c.refunded {
			want.Former = append(want.Former, MachineName{"n1/1", newBoard})
			want.From = listed
		}
		expect.Equal(t, name, cluster.s.Repairs, []Repair{want})
		_, cluster.at = cluster.s.Policy.Month(cluster.at)
		cluster.do(Command{Noted: &DeedNoted{}})
		expect.Equal(t, name+": the month has one fee", acmesTotal(cluster.s) == boardFee, c.refunded)
	}
}

func TestOnlyACustomersMachineRemembersSinceWhenItIsHostedAndGone(t *testing.T) {
	machine := board("n1/0", oldBoard, "acme")
	c := newBoardCluster(t, machine)
	times := func() []workload.Instant {
		d := c.s.Devices.At("n1/0")
		return []workload.Instant{d.HostedSince, d.GoneSince}
	}
	after := func(change func()) workload.Instant {
		c.at += workload.HourMillis
		change()
		return c.at
	}
	falls, answers := func() { c.lists("n1", silentBoard(machine)) }, func() { c.lists("n1", machine) }
	after(falls)
	expect.Equal(t, "the host's", times(), []workload.Instant{0, 0})
	after(answers)
	hosted := after(func() { c.policy(boardContract("acme", byMAC(oldBoard))) })
	expect.Equal(t, "under a contract", times(), []workload.Instant{hosted, 0})
	gone := after(falls)
	after(falls)
	expect.Equal(t, "silent", times(), []workload.Instant{hosted, gone})
	after(answers)
	expect.Equal(t, "back", times(), []workload.Instant{hosted, 0})
	after(falls)
	sold := after(func() { c.policy(boardContract("blue", byMAC(oldBoard))) })
	expect.Equal(t, "sold while silent", times(), []workload.Instant{sold, sold})
	after(func() { c.policy() })
	expect.Equal(t, "the host's again", times(), []workload.Instant{0, 0})
}

func TestAMonthHasACustomersRepairsWithinItsEndedHours(t *testing.T) {
	const april, hour = 203104, workload.HourMillis
	month := MonthIn(time.UTC, april)
	for name, c := range map[string]struct {
		owner            workload.TenantName
		from, until, now workload.Instant
		want             []workload.Window
	}{
		"across the whole month": {"acme", month.From - 1, month.Until + 1, month.Until + hour, []workload.Window{month}},
		"in the running hour": {"acme", month.From, month.From + hour + 1, month.From + hour + 2,
			[]workload.Window{{From: month.From, Until: month.From + hour}}},
		"up to its start": {"acme", month.From - hour, month.From, month.Until,
			[]workload.Window{{From: month.From, Until: month.From}}},
		"before it":          {"acme", month.From - hour, month.From - 1, month.Until, nil},
		"from its end":       {"acme", month.Until, month.Until + 1, month.Until + hour, nil},
		"another customer's": {"blue", month.From, month.Until, month.Until, nil},
	} {
		s := New()
		s.At = c.now
		s.Repairs = []Repair{{Owner: c.owner, From: c.from, Until: c.until}}
		var got []workload.Window
		for _, r := range s.RepairsIn("acme", april) {
			got = append(got, workload.Window{From: r.From, Until: r.Until})
		}
		expect.Equal(t, name, got, c.want)
	}
}
