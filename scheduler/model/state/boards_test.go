package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	oldBoard = "02:00:00:00:00:01"
	newBoard = "02:00:00:00:00:02"
	// boardFee is the monthly fee of boardContract.
	boardFee workload.Money = 5_000_000
)

func boardContract(tenant, machines string) string {
	return `{kind: Tenant, name: ` + tenant + `, machines: [` + machines + `], prices: [{machine: 5 USD/month}]}`
}

func byMAC(mac string) string { return `{macs: ["` + mac + `"]}` }

// boardCluster has the machine n1/0 with oldBoard, and a Pool of the host's account "me".
type boardCluster struct{ *cluster }

func newBoardCluster(t *testing.T, first workload.Device, documents ...string) boardCluster {
	c := boardCluster{founded(t, hostingSite)}
	c.policy(documents...)
	_, c.at = c.s.Policy.Month(c.at)
	c.lists("n1", first)
	return c
}

func (c boardCluster) policy(documents ...string) {
	c.setPolicy(append([]string{hostingSite, `{kind: Coin, name: BTC, algorithm: sha256d, hashprice: {feed: btc}}`,
		`{kind: Wallet, name: w, coin: BTC, address: me}`,
		`{kind: Pool, name: p, coin: BTC, endpoints: ["stratum+tcp://p.example:1"], scheme: FPPS, wallet: w}`}, documents...)...)
}

func board(id workload.DeviceID, mac, account string) workload.Device {
	return workload.Device{ID: id, UUID: workload.UUIDOfMAC(mac), Kind: workload.ASIC, Model: "s19", Driver: workload.DriverNetMiner,
		Health: workload.Healthy, Algorithm: "sha256d", Seat: workload.Seat{MAC: mac},
		Slots: workload.JoinSlots([]workload.PoolSlot{{Pool: "p.example:1", User: account + ".1"}})}
}

func silentBoard(d workload.Device) workload.Device {
	d.Defies.Cause = workload.NoAnswer
	d.SetCondition(workload.FaultNoReading, "")
	return d
}

func (c boardCluster) lists(node workload.NodeID, devices ...workload.Device) {
	c.do(Command{Node: &NodeRegistered{Node: node, Site: "north", Boot: "b", Devices: devices}})
}

func replaceBoard() Command {
	return Command{Board: &BoardReplaced{Device: "n1/0", MAC: newBoard, Digest: "d"}}
}

func (c boardCluster) wantMachine(when string, id workload.DeviceID, mac string, owner workload.TenantName) {
	c.t.Helper()
	var listed []workload.DeviceID
	for _, node := range []workload.NodeID{"n1", "n2"} {
		listed = append(listed, c.s.Nodes.At(node).Devices...)
	}
	d := c.s.Devices.At(id)
	expect.Equal(c.t, when+": devices", listed, []workload.DeviceID{id})
	expect.Equal(c.t, when+": MAC and owner", []string{d.Seat.MAC, string(d.Owner())}, []string{mac, string(owner)})
}

// wantOneFee ends the month.
func (c boardCluster) wantOneFee() {
	c.t.Helper()
	_, c.at = c.s.Policy.Month(c.at)
	c.do(Command{Noted: &DeedNoted{}})
	expect.Equal(c.t, "the month's statement", acmesTotal(c.s), boardFee)
}

func TestAMachineKeepsItsIdOwnerAndFeeWithANewBoard(t *testing.T) {
	old, interim := board("n1/0", oldBoard, "acme"), board("n1/1", newBoard, "acme")
	c := newBoardCluster(t, old, boardContract("acme", byMAC(oldBoard)))
	c.at += 100 * workload.HourMillis
	c.lists("n1", silentBoard(old), interim)
	c.replans(replaceBoard(), "n1")
	c.do(replaceBoard())
	expect.Equal(t, "the board is held before the policy changes", c.s.AwaitsItsMachine(c.s.Devices.Ref("n1/1")), true)
	expect.Equal(t, "boards in the plan before the policy changes", len(c.s.BoardsOf("n1")), 0)

	c.at += 5 * workload.HourMillis / 10
	c.policy(boardContract("acme", byMAC(newBoard)))
	c.wantMachine("with the policy", "n1/0", newBoard, "acme")
	expect.Equal(t, "the old board's fault stays", c.s.Devices.Ref("n1/0").HasCondition(workload.FaultNoReading), false)
	expect.Equal(t, "boards in the plan", c.s.BoardsOf("n1"), []workload.Board{{Device: "n1/0", UUID: interim.UUID, Interim: "n1/1"}})

	c.at += 30 * workload.HourMillis
	c.lists("n1", silentBoard(old), interim)
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{old}}})
	c.wantMachine("after reports that predate the plan", "n1/0", newBoard, "acme")
	expect.Equal(t, "a session drops the interim device", c.s.Forgotten(interim), true)

	c.lists("n1", board("n1/0", newBoard, "acme"))
	c.wantMachine("at the end", "n1/0", newBoard, "acme")
	expect.Equal(t, "use", c.s.Devices.At("n1/0").Use.Kind, workload.Parked)
	expect.Equal(t, "replacements under way", len(c.s.Boards), 0)
	c.wantOneFee()
}

func TestAnAdoptedMachineStaysAdoptedWithANewBoard(t *testing.T) {
	for account, want := range map[string]bool{"me": true, "unknown": false} {
		for _, id := range []workload.DeviceID{"n1/0", "n2/0"} {
			c := newBoardCluster(t, board("n1/0", oldBoard, account))
			c.lists("n1")
			c.do(replaceBoard())
			c.lists(id.Node(), board(id, newBoard, "workshop"))
			c.wantMachine(account, id, newBoard, "")
			expect.Equal(t, "adopted as "+string(id)+" after the account "+account, c.s.Devices.At(id).Payees.Adopted, want)
		}
	}
}

func TestABoardOnAnotherNodeTakesTheOwnerAndTheFee(t *testing.T) {
	old := board("n1/0", oldBoard, "acme")
	c := newBoardCluster(t, old, boardContract("acme", "{node: n1}"))
	c.at += 100 * workload.HourMillis
	c.lists("n1", silentBoard(old))
	c.lists("n2", board("n2/0", newBoard, "acme"))
	c.do(replaceBoard())
	c.policy(boardContract("acme", "{node: n1}, "+byMAC(newBoard)))
	c.wantMachine("with the policy", "n2/0", newBoard, "acme")
	expect.Equal(t, "a session drops the old board", c.s.Forgotten(silentBoard(old)), true)
	c.wantOneFee()
}

func TestASpareBoardLeavesItsFormerEntry(t *testing.T) {
	c := newBoardCluster(t, board("n1/0", oldBoard, "acme"), boardContract("acme", byMAC(oldBoard)))
	c.lists("n2", board("n2/0", newBoard, "me"))
	c.lists("n1")
	c.lists("n2")
	c.do(replaceBoard())
	c.policy(boardContract("acme", byMAC(newBoard)))
	c.wantMachine("with the policy", "n1/0", newBoard, "acme")
	c.wantOneFee()
}

func TestANewBoardStaysInTheRackThatMakesItACustomers(t *testing.T) {
	old := board("n1/0", oldBoard, "acme")
	old.Seat.Hall, old.Seat.Rack = "a", "r2"
	c := newBoardCluster(t, old, boardContract("acme", "{site: north, hall: a, rack: r2}"))
	c.lists("n1")
	c.do(replaceBoard())
	c.lists("n1", board("n1/0", newBoard, "acme"))
	c.wantMachine("without a row in the places file", "n1/0", newBoard, "acme")
}

func TestAReplacementWaitsOnlyAsLongAsItsProposal(t *testing.T) {
	old := board("n1/0", oldBoard, "acme")
	for name, tc := range map[string]struct {
		event func(boardCluster)
		waits bool
	}{
		"the proposal is pending": {func(boardCluster) {}, true},
		"it is rejected":          {func(c boardCluster) { c.do(Command{Judged: &ProposalDecided{ID: c.s.Proposals[0].ID}}) }, false},
		"the old board answers":   {func(c boardCluster) { c.lists("n1", old) }, false},
		"the contract ends":       {func(c boardCluster) { c.policy() }, true},
	} {
		c := newBoardCluster(t, old, boardContract("acme", byMAC(oldBoard)))
		c.lists("n1")
		c.do(replaceBoard())
		c.do(Command{Actor: "ann", Proposed: &ChangeProposed{Document: "{}", Digest: "d", Life: 48 * workload.HourMillis}})
		c.at += 24 * workload.HourMillis
		tc.event(c)
		c.do(Command{Noted: &DeedNoted{}})
		expect.Equal(t, name+": it waits", len(c.s.Boards) == 1, tc.waits)
		expect.Equal(t, name+": MAC", c.s.Devices.At("n1/0").Seat.MAC, oldBoard)
	}
}

func TestRefusalsOfANewBoard(t *testing.T) {
	c := newBoardCluster(t, board("n1/0", oldBoard, "acme"), boardContract("acme", byMAC(oldBoard)), boardContract("bolt", byMAC(newBoard)))
	c.refuses("still answers", replaceBoard())
	c.refuses("not an ASIC on the network", Command{Board: &BoardReplaced{Device: "a/0", MAC: newBoard}})
	c.refuses("no device", Command{Board: &BoardReplaced{Device: "n1/7", MAC: newBoard}})
	c.lists("n1")
	c.refuses("belongs to tenant bolt", replaceBoard())
	c.policy(`{kind: Tenant, name: bolt, schedule: [{from: 2999-01-01, machines: [` + byMAC(newBoard) + `]}]}`)
	c.refuses("belongs to tenant bolt", replaceBoard())
	c.policy(boardContract("bolt", "{node: n2}"))
	c.lists("n2", board("n2/0", newBoard, "bolt"))
	c.refuses("belongs to tenant bolt", replaceBoard())
	c.lists("n2")
	c.do(Command{Node: &NodeRegistered{Node: "n1", Site: "north", Boot: "b", Agent: Version16}})
	c.refuses("too old", replaceBoard())
	expect.Equal(t, "replacements under way", len(c.s.Boards), 0)
}

func TestAMachineHasNoOrderAndNoFaultUntilItsNewBoardAnswers(t *testing.T) {
	old := board("n1/0", oldBoard, "me")
	c := newBoardCluster(t, old)
	c.startMiner("n1/0")
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{silentBoard(old)}}})
	c.do(replaceBoard())
	summary := func() []any {
		d := c.device("n1/0")
		return []any{d.Use.Kind, d.Assigned, d.Intended, d.Left, d.Busy, d.Defies, d.Note, uint64(d.Epoch)}
	}
	want := []any{workload.Offline, useParked, IntentUndecided, workload.OptionID(""), false, workload.Defiance{},
		"its node has not found its new control board yet", c.s.Index}
	expect.Equal(t, "before it answers", summary(), want)
	expect.Equal(t, "another node's boards", c.s.BoardsOf("n2"), nil)
	expect.Equal(t, "the board still waits for the policy", c.s.AwaitsItsMachine(new(c.device("n1/0"))), false)

	c.lists("n1")
	expect.Equal(t, "replacements while it is missing", len(c.s.Boards), 1)
	c.lists("n1", board("n1/0", newBoard, "me"))
	want = []any{workload.Parked, useParked, IntentUndecided, workload.OptionID(""), false, workload.Defiance{}, "", c.s.Index}
	expect.Equal(t, "once it answers", summary(), want)
}

func TestAReplacementLapsesAnHourAfterItsRequestOrItsApproval(t *testing.T) {
	for _, approved := range []bool{false, true} {
		old := board("n1/0", oldBoard, "acme")
		c := newBoardCluster(t, old, boardContract("acme", byMAC(oldBoard)))
		c.lists("n1", silentBoard(old))
		c.lists("n2", board("n2/0", newBoard, "acme"))
		c.replans(replaceBoard(), "n2")
		if approved {
			c.do(Command{Actor: "ann", Proposed: &ChangeProposed{Digest: "d", Life: 48 * oneHour}})
			id := c.s.Index
			c.pass(24 * oneHour)
			c.do(Command{Actor: "kim", Judged: &ProposalDecided{ID: id, Approve: true}})
			c.do(Command{Judged: &ProposalDecided{ID: id, Stored: true}})
		}
		c.tick(policyWaitMillis)
		expect.Equal(t, "held: the new board, the old one", []bool{c.s.AwaitsItsMachine(new(c.device("n2/0"))), c.s.AwaitsItsMachine(new(c.device("n1/0")))},
			[]bool{true, false})
		c.pass(1)
		c.replans(Command{Noted: &DeedNoted{}}, "n2")
		expect.Equal(t, "replacements after the hour", c.s.Boards, nil)
	}
}

func TestANewerRequestForAMachineOrABoardReplacesOneThatWaits(t *testing.T) {
	const (
		second = "02:00:00:00:00:03"
		third  = "02:00:00:00:00:04"
	)
	for request, want := range map[BoardReplaced]int{{Device: "n1/0", MAC: third}: 1, {Device: "n1/1", MAC: newBoard}: 1, {Device: "n1/1", MAC: third}: 2} {
		c := newBoardCluster(t, board("n1/0", oldBoard, "acme"), boardContract("acme", byMAC(oldBoard)+", "+byMAC(second)))
		c.lists("n1", board("n1/1", second, "acme"))
		c.lists("n1")
		c.do(replaceBoard())
		c.do(Command{Board: &request})
		expect.Equal(t, fmt.Sprint("replacements after ", request), len(c.s.Boards), want)
		c.do(Command{Forget: &DevicesForgotten{Devices: []workload.DeviceID{"n1/0", "n1/1"}}})
		expect.Equal(t, "replacements of forgotten machines", c.s.Boards, nil)
	}
}

func TestANewBoardNeedsAMACOfItsOwn(t *testing.T) {
	c := newBoardCluster(t, board("n1/0", oldBoard, "me"))
	c.lists("n1")
	for _, mac := range []string{"", oldBoard} {
		c.refuses("a MAC of its own", Command{Board: &BoardReplaced{Device: "n1/0", MAC: mac}})
	}
}

func TestOnlyAWorkingBoardOfTheSameOwnerEndsAReplacementOnAnotherNode(t *testing.T) {
	c := newBoardCluster(t, board("n1/0", oldBoard, "me"), boardContract("bolt", "{node: n2}"))
	c.lists("n1")
	c.do(replaceBoard())
	c.lists("n2", board("n2/0", newBoard, "me"))
	c.lists("n3", silentBoard(board("n3/0", newBoard, "me")))
	expect.Equal(t, "replacements, and the machines of n1", []int{len(c.s.Boards), len(c.s.Nodes.At("n1").Devices)}, []int{1, 1})
}

func TestANewBoardStandsWhereItsNodeLocatesIt(t *testing.T) {
	old, interim := board("n1/0", oldBoard, "me"), board("n1/1", newBoard, "me")
	old.Seat.Rack = "r1"
	interim.Seat.Rack = "r2"
	c := newBoardCluster(t, old)
	c.lists("n1", silentBoard(old), interim)
	c.do(replaceBoard())
	expect.Equal(t, "the rack", c.device("n1/0").Rack, "r2")
}
