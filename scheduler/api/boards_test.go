package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	oldBoardMAC = "02:00:00:00:00:0a"
	newBoardMAC = "02:00:00:00:00:0b"
)

// withNewBoard has acme's machine rig/0, which is silent, its new board as rig/1, and rig/2 without a MAC.
func withNewBoard(t *testing.T, policy string) (*fake, sluicev1.OperatorServer) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	var devices []workload.Device
	for slot, mac := range []string{oldBoardMAC, newBoardMAC, ""} {
		devices = append(devices, workload.Device{ID: workload.NewDeviceID("rig", slot), UUID: workload.UUIDOfMAC(mac), Kind: workload.ASIC,
			Model: "s19", Driver: workload.DriverNetMiner, Health: workload.Healthy, Seat: workload.Seat{MAC: mac}})
	}
	devices[0].Defies.Cause = workload.NoAnswer
	devices[0].Seat.Place = "3"
	f.must(state.Command{Node: &state.NodeRegistered{Node: "rig", Site: "hall-1", Boot: "b", Devices: devices}})
	contract := `{kind: Tenant, name: acme, machines: [{macs: ["` + oldBoardMAC + `"]}], prices: [{machine: 5 USD/month}]}`
	_, err := op.ApplyPolicy(as(t, "bob", identity.Admin), &sluicev1.ApplyPolicyRequest{Document: contract + policy})
	expect.NoError(t, err)
	return f, op
}

func replaceBoardAs(t *testing.T, op sluicev1.OperatorServer, dryRun bool) *sluicev1.ReplaceBoardResponse {
	t.Helper()
	m, err := op.ReplaceBoard(as(t, "ann", identity.Operator), &sluicev1.ReplaceBoardRequest{Device: "rig/0", Board: "rig/1", DryRun: dryRun})
	expect.NoError(t, err)
	return m
}

func wantBoard(t *testing.T, when string, v *state.View, mac string) {
	t.Helper()
	d := v.Devices.At("rig/0")
	expect.Equal(t, when+": MAC and owner", []string{d.Seat.MAC, string(d.Owner())}, []string{mac, "acme"})
	expect.Equal(t, when+": the contract", v.Policy.Tenant("acme").Machines[0].MACs, []string{mac})
	expect.Equal(t, when+": the interim device is listed", v.Devices.Has("rig/1"), mac == oldBoardMAC)
}

func TestReplaceBoard(t *testing.T) {
	f, op := withNewBoard(t, "")
	before := f.View().Index
	m := replaceBoardAs(t, op, true)
	expect.Equal(t, "edited and forgotten", [][]string{m.GetEdited(), m.GetForgotten()}, [][]string{{"Tenant/acme"}, {"rig/1"}})
	expect.Equal(t, "device, MACs and owner", []string{m.GetDevice(), m.GetFormerMac(), m.GetMac(), m.GetOwner()},
		[]string{"rig/0", oldBoardMAC, newBoardMAC, "acme"})
	if notes := strings.Join(m.GetNotes(), "\n"); !strings.Contains(notes, "places file of node rig has no row") {
		t.Errorf("got the notes %q, want one about the places file", notes)
	}
	expect.Equal(t, "the log after a dry run", f.View().Index, before)
	replaceBoardAs(t, op, false)
	wantBoard(t, "afterwards", f.View(), newBoardMAC)
	expect.Equal(t, "a repeat is unchanged", replaceBoardAs(t, op, false).GetUnchanged(), true)
}

func TestANewBoardWaitsForTheSecondApprover(t *testing.T) {
	f, op := withNewBoard(t, "\n---\n{kind: Cluster, name: default, currency: USD, secondApprover: [Tenant]}")
	expect.Equal(t, "a dry run names the approval", replaceBoardAs(t, op, true).GetNeedsApproval(), true)
	proposal := replaceBoardAs(t, op, false).GetProposal()
	expect.Equal(t, "the proposal of a repeat", replaceBoardAs(t, op, false).GetProposal(), proposal)
	wantBoard(t, "before the approval", f.View(), oldBoardMAC)
	_, err := op.JudgeProposal(as(t, "bob", identity.Admin), &sluicev1.JudgeProposalRequest{Id: proposal})
	expect.NoError(t, err)
	wantBoard(t, "after the approval", f.View(), newBoardMAC)
}

func TestABrokenMachineThatAnswersKeepsItsBoard(t *testing.T) {
	f, op := withNewBoard(t, "")
	broken := f.View().Devices.At("rig/0").Device
	broken.Defies = workload.Defiance{}
	broken.SetCondition(workload.FaultFailed, "no hashboard")
	f.must(state.Command{Devices: &state.DevicesChanged{Node: "rig", Devices: []workload.Device{broken}}})
	f.samples[broken.ID] = workload.Sample{Device: broken.ID, At: part.Wall()}
	_, err := op.ReplaceBoard(as(t, "ann", identity.Operator), &sluicev1.ReplaceBoardRequest{Device: "rig/0", Board: "rig/1"})
	if err == nil || !strings.Contains(err.Error(), "still answers") {
		t.Errorf("with a reading: got %v, want a refusal because it answers", err)
	}
	f.samples[broken.ID] = workload.UnknownSample(broken.ID, part.Wall())
	replaceBoardAs(t, op, false)
	wantBoard(t, "without a reading", f.View(), newBoardMAC)
}

func TestASitesOperatorReplacesOnlyBoardsOfThatSite(t *testing.T) {
	const spareMAC = "02:00:00:00:00:0c"
	f, op := withNewBoard(t, "\n---\n{kind: Site, name: hall-2, zone: UTC, power: {cap: 3kW}, tariff: flat}")
	spare := workload.Device{ID: "far/0", UUID: workload.UUIDOfMAC(spareMAC), Kind: workload.ASIC, Model: "s19",
		Driver: workload.DriverNetMiner, Health: workload.Healthy, Seat: workload.Seat{MAC: spareMAC}}
	f.must(state.Command{Node: &state.NodeRegistered{Node: "far", Site: "hall-2", Boot: "b", Devices: []workload.Device{spare}}})
	before := f.View().Index
	for _, tc := range []struct {
		site        workload.SiteName
		board, want string
	}{
		{"hall-2", "far/0", "ned may not service devices of site hall-1"},
		{"hall-1", "far/0", "ned may not service devices of site hall-2"},
		{"hall-1", spareMAC, "ned may not service devices of site hall-2"},
	} {
		ned := identity.WithCaller(t.Context(), identity.Caller{Name: "ned", Sites: []workload.SiteName{tc.site}})
		_, err := op.ReplaceBoard(ned, &sluicev1.ReplaceBoardRequest{Device: "rig/0", Board: tc.board})
		expect.Equal(t, fmt.Sprint("the operator of ", tc.site, " with the board ", tc.board), fmt.Sprint(err), tc.want)
	}
	expect.Equal(t, "the log", f.View().Index, before)
}

func TestReplaceBoardRefuses(t *testing.T) {
	f, op := withNewBoard(t, "")
	before := f.View().Index
	for _, tc := range []struct{ device, board, want string }{
		{"rig/9", "rig/1", "there is no device"},
		{"rig/0", "rig/9", "there is no device"},
		{"rig/0", "rig/0", "named twice"},
		{"rig/0", "02:00", "neither a device"},
		{"rig/0", "rig/2", "cannot read the MAC"},
		{"rig/0", "n01/0", "not an ASIC"},
		{"n01/0", "rig/1", "not an ASIC"},
		{"rig/1", "rig/0", "still answers"},
	} {
		_, err := op.ReplaceBoard(as(t, "ann", identity.Operator), &sluicev1.ReplaceBoardRequest{Device: tc.device, Board: tc.board})
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s, %s: got %v, want an error with %q", tc.device, tc.board, err, tc.want)
		}
	}
	expect.Equal(t, "the log", f.View().Index, before)

	_, op = working(t)
	_, err := op.ReplaceBoard(as(t, "ann", identity.Operator), &sluicev1.ReplaceBoardRequest{Device: "n01/0", Board: newBoardMAC})
	if err == nil || !strings.Contains(err.Error(), "needs cluster version 17") {
		t.Errorf("before the upgrade is finalized: got %v, want the version that it needs", err)
	}
}

func TestAMachineThatIsGoneGetsANewBoardDespiteAnOldReading(t *testing.T) {
	for name, change := range map[string]func(*workload.Device){
		"it does not answer": func(*workload.Device) {},
		"it is gone": func(d *workload.Device) {
			d.Defies = workload.Defiance{}
			d.SetCondition(workload.FaultGone, "")
		},
	} {
		f, op := withNewBoard(t, "")
		f.describe("rig/0", change)
		f.samples["rig/0"] = workload.Sample{Device: "rig/0", At: part.Wall()}
		expect.Equal(t, name+": the board is connected", replaceBoardAs(t, op, true).GetConnected(), true)
	}
}

func TestOnlyTheNameOfTheInterimDeviceRepeatsAReplacement(t *testing.T) {
	_, op := withNewBoard(t, "")
	replaceBoardAs(t, op, false)
	for req, want := range map[*sluicev1.ReplaceBoardRequest]string{
		{Device: "rig/0", Board: "rig/9"}:     `there is no device "rig/9"`,
		{Device: "rig/9", Board: newBoardMAC}: `there is no device "rig/9" > sluice device list`,
	} {
		_, err := op.ReplaceBoard(as(t, "ann", identity.Operator), req)
		wantParts(t, refusal(err), want)
	}
}

func TestASitesOperatorMayNotReplaceABoardThatAContractNames(t *testing.T) {
	f, op := withNewBoard(t, "")
	before := f.View().Index
	ned := identity.WithCaller(t.Context(), identity.Caller{Name: "ned", Sites: []workload.SiteName{"hall-1"}})
	_, err := op.ReplaceBoard(ned, &sluicev1.ReplaceBoardRequest{Device: "rig/0", Board: "rig/1"})
	expect.Equal(t, "the refusal and the log", []any{kindOf(err), f.View().Index}, []any{workload.Denied, before})
}

func TestASitesOperatorServicesNoDeviceOfAnotherSite(t *testing.T) {
	_, op := working(t)
	ned := identity.WithCaller(t.Context(), identity.Caller{Name: "ned", Sites: []workload.SiteName{"hall-2"}})
	_, err := op.TendDevices(ned, &sluicev1.TendDevicesRequest{Devices: []string{"n01/0"}, Action: "reboot"})
	wantParts(t, refusal(err), "ned may not service devices of site hall-1")
}
