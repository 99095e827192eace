package wire

import (
	"strings"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// DeviceToProto converts a device.
func DeviceToProto(d workload.Device) *pb.Device {
	return &pb.Device{Id: string(d.ID), Uuid: d.UUID, Kind: string(d.Kind), Model: string(d.Model), Memory: d.Memory, Driver: d.Driver, Sim: d.Sim,
		Health: string(d.Health), Note: d.Note, Code: d.Code, PacePpm: int64(d.Pace), Foreign: d.Foreign, Island: d.Island, Defies: defianceToProto(d.Defies), Seat: seatToProto(d.Seat),
		Version: d.Version, Algorithm: d.Algorithm, Partitioned: d.Partitioned, Card: CardToProto(d.Card), NodeDraw: nodeDrawToProto(d.NodeDraw),
		PowerLimitW: int64(d.PowerLimit), FillOwner: string(d.Fill.Owner), FillWork: d.Fill.Work,
		Slots: slotsToProto(d.Slots), SlotsUnread: d.Slots == workload.UnreadSlots, SlotsBlank: d.Slots == workload.BlankSlots, SlotsWritten: d.SlotsWritten,
		PowerRange: powerRangeToProto(d.PowerRange), Symptoms: uint32(d.Symptoms), Conditions: conditionsToProto(d.Conditions)}
}

// DeviceFromProto converts a device. What it holds is as trustworthy as the
// node that sent it.
func DeviceFromProto(d *pb.Device) workload.Device {
	return workload.Device{ID: workload.DeviceID(d.GetId()), UUID: d.GetUuid(), Kind: workload.DeviceKind(d.GetKind()), Model: workload.ModelName(d.GetModel()),
		Memory: d.GetMemory(), Driver: d.GetDriver(), Sim: d.GetSim(), Health: workload.Health(d.GetHealth()), Note: d.GetNote(), Code: d.GetCode(), Pace: paceFromProto(d.GetPacePpm()), Foreign: d.GetForeign(), Island: d.GetIsland(),
		Defies: defianceFromProto(d.GetDefies()), Seat: seatFromProto(d.GetSeat()),
		Version: clip(d.GetVersion()), Algorithm: clip(d.GetAlgorithm()), Partitioned: d.GetPartitioned(), Card: cardFromProto(d.GetCard()), NodeDraw: nodeDrawFromProto(d.GetNodeDraw()),
		PowerLimit: powerLimitFromProto(d.GetPowerLimitW()), Fill: fillFromProto(d), Slots: slotsFromProto(d), SlotsWritten: d.GetSlotsWritten(),
		PowerRange: powerRangeFromProto(d.GetPowerRange()), Symptoms: symptomsFromProto(d.GetSymptoms()), Conditions: conditionsFromProto(d.GetConditions())}
}

// symptomsFromProto drops the symptoms of a newer agent, which this server could not describe.
func symptomsFromProto(bits uint32) workload.Symptoms {
	return workload.Symptoms(bits & uint32(workload.KnownSymptoms))
}

func powerRangeToProto(r workload.PowerRange) *pb.PowerRange {
	if r == (workload.PowerRange{}) {
		return nil
	}
	return &pb.PowerRange{Fixed: r.Fixed, MinW: r.Min, MaxW: r.Max}
}

// powerRangeFromProto treats a range that no device has as unknown.
func powerRangeFromProto(r *pb.PowerRange) workload.PowerRange {
	const maxWatts = 30_000
	if min(r.GetMinW(), r.GetMaxW()) < 0 || max(r.GetMinW(), r.GetMaxW()) > maxWatts {
		return workload.PowerRange{}
	}
	return workload.PowerRange{Fixed: r.GetFixed(), Min: r.GetMinW(), Max: r.GetMaxW()}
}

func slotsToProto(slots workload.PoolSlots) (list []*pb.PoolSlot) {
	for _, slot := range slots.List() {
		list = append(list, &pb.PoolSlot{Pool: slot.Pool, User: slot.User})
	}
	return list
}

func slotsFromProto(d *pb.Device) workload.PoolSlots {
	if d.GetSlotsUnread() {
		return workload.UnreadSlots
	}
	if d.GetSlotsBlank() {
		return workload.BlankSlots
	}
	var slots []workload.PoolSlot
	for _, slot := range d.GetSlots() {
		slots = append(slots, workload.PoolSlot{Pool: slot.GetPool(), User: slot.GetUser()})
	}
	return workload.JoinSlots(slots)
}

// fillFromProto accepts only the known owners, because an owner names the tenant that pays.
func fillFromProto(d *pb.Device) workload.Fill {
	owner := workload.Guest(d.GetFillOwner())
	if owner != workload.GuestKubernetes && owner != workload.GuestSlurm {
		return workload.Fill{}
	}
	return workload.Fill{Owner: owner, Work: clip(d.GetFillWork())}
}

// powerLimitFromProto treats a limit that no GPU has as unknown.
func powerLimitFromProto(watts int64) workload.BoardWatts {
	const maxWatts = 5000
	if watts < 0 || watts > maxWatts {
		return 0
	}
	return workload.BoardWatts(watts)
}

// CardToProto converts a card. It returns nil for an unknown one.
func CardToProto(c workload.Card) *pb.Card {
	if c.BusID == "" {
		return nil
	}
	return &pb.Card{Index: int32(c.Index), BusId: c.BusID, Serial: c.Serial}
}

func cardFromProto(c *pb.Card) workload.Card {
	return workload.Card{Index: int(c.GetIndex()), BusID: clip(c.GetBusId()), Serial: clip(c.GetSerial())}
}

func seatToProto(s workload.Seat) *pb.Seat {
	if s == (workload.Seat{}) {
		return nil
	}
	return &pb.Seat{Address: s.Address, Mac: s.MAC, Hall: string(s.Hall), Rack: string(s.Rack), Place: s.Place}
}

func seatFromProto(s *pb.Seat) workload.Seat {
	return workload.Seat{Address: clip(s.GetAddress()), MAC: clip(s.GetMac()), Hall: workload.HallName(clip(s.GetHall())), Rack: workload.RackName(clip(s.GetRack())), Place: clip(s.GetPlace())}
}

// DevicesToProto converts a list.
func DevicesToProto(ds []workload.Device) []*pb.Device {
	out := make([]*pb.Device, len(ds))
	for i, d := range ds {
		out[i] = DeviceToProto(d)
	}
	return out
}

// DriversToProto converts the state of drivers.
func DriversToProto(list []workload.DriverStatus) []*pb.DriverStatus {
	out := make([]*pb.DriverStatus, len(list))
	for i, d := range list {
		out[i] = &pb.DriverStatus{Driver: d.Driver, State: string(d.State), Devices: int32(d.Devices), Text: d.Text, Next: d.Next, Isolation: IsolationToProto(d.Isolation)}
	}
	return out
}

const (
	maxDrivers    = 64
	maxDriverText = 500 // bytes
)

// DriversFromProto converts the state of drivers, and no more of it than a
// node can honestly have.
func DriversFromProto(list []*pb.DriverStatus) []workload.DriverStatus {
	var out []workload.DriverStatus
	for _, d := range list[:min(len(list), maxDrivers)] {
		out = append(out, workload.DriverStatus{Driver: clip(d.GetDriver()), State: workload.DriverState(clip(d.GetState())), Devices: int(d.GetDevices()),
			Text: clip(d.GetText()), Next: clip(d.GetNext()), Isolation: IsolationFromProto(d.GetIsolation())})
	}
	return out
}

// IsolationToProto converts a node's means of isolation. The zero value becomes nil.
func IsolationToProto(i workload.Isolation) *pb.Isolation {
	if i == (workload.Isolation{}) {
		return nil
	}
	return &pb.Isolation{OwnAccounts: i.OwnAccounts, PidNamespace: i.PIDNamespace, MountNamespace: i.MountNamespace, TenantNetwork: i.TenantNetwork}
}

// IsolationFromProto converts a node's means of isolation.
func IsolationFromProto(m *pb.Isolation) workload.Isolation {
	return workload.Isolation{OwnAccounts: m.GetOwnAccounts(), PIDNamespace: m.GetPidNamespace(), MountNamespace: m.GetMountNamespace(), TenantNetwork: m.GetTenantNetwork()}
}

func clip(s string) string { return strings.ToValidUTF8(s[:min(len(s), maxDriverText)], "") }

// SampleToProto converts a sample.
func SampleToProto(s workload.Sample) *pb.Sample {
	return &pb.Sample{Device: string(s.Device), AtMs: int64(s.At), Watts: int64(s.Watts), MilliC: s.MilliC, UtilisationPpm: int64(s.Utilisation), MemoryUsed: s.MemoryUsed, Vitals: vitalsToProto(s.Vitals),
		Hashrate: s.Hashrate, Accepted: s.Accepted, Rejected: s.Rejected, ProcessHashrate: s.ProcessHashrate, Sim: s.Sim, AgeMs: s.Age, Pool: s.Pool, NoPool: s.NoPool,
		UsualHashrate: s.Shortfall.Usual, MissingHashrate: s.Shortfall.Missing, LowSinceMs: int64(s.Shortfall.Since), NodeWatts: int64(s.NodeWatts),
		Verdict: string(s.Verdict), Hot: s.Hot, BoardsPpm: int64(s.Boards), RatedHashrate: s.Rated,
		Symptoms: uint32(s.Symptoms), HotFromMilliC: s.HeatLimits.Core, MemoryHotFromMilliC: s.HeatLimits.Memory, StopAtMilliC: s.HeatLimits.Stop,
		FanRpm: s.FanRPM, PowerTargetW: int64(s.PowerTarget), Endpoint: s.Endpoint, RejectRatePpm: int64(s.RejectRate)}
}

// SampleFromProto converts a sample.
func SampleFromProto(s *pb.Sample) workload.Sample {
	return workload.Sample{Device: workload.DeviceID(s.GetDevice()), At: workload.Instant(s.GetAtMs()), Watts: workload.BoardWatts(s.GetWatts()), MilliC: s.GetMilliC(), Vitals: vitalsFromProto(s.GetVitals()),
		Utilisation: workload.PPM(s.GetUtilisationPpm()), MemoryUsed: s.GetMemoryUsed(), Hashrate: s.GetHashrate(), Accepted: s.GetAccepted(),
		Rejected: s.GetRejected(), ProcessHashrate: s.GetProcessHashrate(), Sim: s.GetSim(), Age: max(s.GetAgeMs(), 0), Pool: clip(s.GetPool()), NoPool: s.GetNoPool(),
		NodeWatts: clampNodeWatts(s.GetNodeWatts()), Verdict: workload.Verdict(clip(s.GetVerdict())), Hot: s.GetHot(),
		Symptoms: symptomsFromProto(s.GetSymptoms()), FanRPM: max(s.GetFanRpm(), 0), Endpoint: clip(s.GetEndpoint()),
		HeatLimits:  workload.HeatLimits{Core: max(s.GetHotFromMilliC(), 0), Memory: max(s.GetMemoryHotFromMilliC(), 0), Stop: max(s.GetStopAtMilliC(), 0)},
		PowerTarget: workload.BoardWatts(max(s.GetPowerTargetW(), 0)),
		Rated:       max(s.GetRatedHashrate(), -1),
		RejectRate:  min(max(workload.PPM(s.GetRejectRatePpm()), 0), workload.One),
		Boards:      min(max(workload.PPM(s.GetBoardsPpm()), 0), workload.One),
		Shortfall:   workload.Shortfall{Usual: max(s.GetUsualHashrate(), 0), Missing: max(min(s.GetMissingHashrate(), s.GetUsualHashrate()), 0), Since: workload.Instant(s.GetLowSinceMs())}}
}

// OpenPlan verifies a plan and that it is meant for this cluster and node. It
// returns a Denied error where it is not; expiry and serial are the
// reconciler's business.
func OpenPlan(verify func(body, signature []byte) error, cluster string, node workload.NodeID, signed *pb.SignedPlan) (*workload.NodePlan, error) {
	// The signature comes first: nothing unsigned is even parsed.
	if err := verify(signed.GetBody(), signed.GetSignature()); err != nil {
		return nil, workload.Errorf(workload.Denied, "the plan's signature is not the cluster's: %w", err)
	}
	plan, err := DecodePlan(signed.GetBody())
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "the plan is not readable: %w", err)
	}
	if plan.Cluster != cluster {
		return nil, workload.Errorf(workload.Denied, "the plan is for cluster %q, not %q", plan.Cluster, cluster)
	}
	if plan.Node != node {
		return nil, workload.Errorf(workload.Denied, "the plan is for node %q, not %q", plan.Node, node)
	}
	return &plan, nil
}

// BenchmarkToProto converts what a device has been seen to do.
func BenchmarkToProto(b workload.Benchmark) *pb.Benchmark {
	return &pb.Benchmark{Device: string(b.Device), Uuid: b.UUID, Driver: b.Driver, Miner: b.Miner, Version: b.Version, Algorithm: b.Algorithm, PowerCap: b.PowerCap,
		Setup: b.Setup, Hashrate: b.Hashrate, Low: b.Low, High: b.High, PerJoule: b.PerJoule, Watts: b.Watts, Shares: b.Shares, Seconds: b.Seconds,
		SinceMs: int64(b.Since), AtMs: int64(b.At), DriftPpm: int64(b.Drift)}
}

// BenchmarkFromProto converts what a node says of a device.
func BenchmarkFromProto(b *pb.Benchmark) workload.Benchmark {
	return workload.Benchmark{Device: workload.DeviceID(b.GetDevice()), UUID: clip(b.GetUuid()), Driver: clip(b.GetDriver()), Miner: clip(b.GetMiner()), Version: clip(b.GetVersion()),
		Algorithm: clip(b.GetAlgorithm()), PowerCap: b.GetPowerCap(), Setup: clip(b.GetSetup()), Hashrate: b.GetHashrate(), Low: b.GetLow(), High: b.GetHigh(),
		PerJoule: b.GetPerJoule(), Watts: b.GetWatts(), Shares: b.GetShares(), Seconds: b.GetSeconds(), Since: workload.Instant(b.GetSinceMs()),
		At: workload.Instant(b.GetAtMs()), Drift: workload.PPM(b.GetDriftPpm())}
}
