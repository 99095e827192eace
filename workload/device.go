package workload

import (
	"slices"
	"strings"
)

// DeviceKind tells general silicon from single-purpose silicon.
type DeviceKind string

const (
	GPU  DeviceKind = "gpu"
	ASIC DeviceKind = "asic"
)

// Health is the effect of a device's conditions on its work.
type Health string

const (
	Healthy  Health = "healthy"
	Degraded Health = "degraded" // works, but something is wrong; see the note
	Failing  Health = "failing"  // must not be given work: it does not answer, or is gone
	// InQuarantine: held back after a fault until it was reset and tested, or a
	// person has looked at it. What runs on it is moved.
	InQuarantine Health = "quarantined"
	// OnProbation: back after a fault. It may mine, which risks minutes, and not
	// train, which risks a gang.
	OnProbation Health = "probation"
)

// Usable reports whether a device of that health may be given work.
func (h Health) Usable() bool { return h != Failing && h != InQuarantine }

// DriverState says how a driver itself fares.
type DriverState string

const (
	DriverOK           DriverState = "ok"
	DriverPartial      DriverState = "partial"      // works, and shows fewer devices than the machine has
	DriverAbsent       DriverState = "absent"       // no library or bus: normal on a node without such hardware
	DriverNotBuilt     DriverState = "not-built"    // this program was built without it
	DriverNotLoaded    DriverState = "not-loaded"   // the kernel part is not running
	DriverMismatch     DriverState = "mismatch"     // kernel and library are of different versions
	DriverDenied       DriverState = "denied"       // the agent lacks the right
	DriverIsolated     DriverState = "isolated"     // the container or cgroup has lost its devices
	DriverWaking       DriverState = "waking"       // it is still starting its devices
	DriverUnresponsive DriverState = "unresponsive" // calls do not return
	DriverFailed       DriverState = "failed"       // anything else
)

// DriverStatus is how one driver of a node fares.
type DriverStatus struct {
	Driver  string      `json:"driver"`
	State   DriverState `json:"state"`
	Devices int         `json:"devices"`
	Text    string      `json:"text,omitempty"`
	Next    string      `json:"next,omitempty"` // what a person may do
	// Isolation is set only for the driver "isolation". Readers call Isolates.
	Isolation Isolation `json:"isolation,omitzero" since:"12"`
}

// Isolation lists the means by which a node keeps the jobs of different tenants apart.
type Isolation struct {
	OwnAccounts    bool `json:"own_accounts,omitempty"`
	PIDNamespace   bool `json:"pid_namespace,omitempty"`
	MountNamespace bool `json:"mount_namespace,omitempty"`
	TenantNetwork  bool `json:"tenant_network,omitempty"`
}

// Isolates returns the means that the driver "isolation" reports, whatever the agent's version.
func (s DriverStatus) Isolates() Isolation {
	if s.Isolation == (Isolation{}) {
		return releasedIsolation(s.Text)
	}
	return s.Isolation
}

// Device is the slowly changing description of one piece of hardware.
type Device struct {
	ID     DeviceID   `json:"id"`
	UUID   string     `json:"uuid"` // from the hardware; simulated devices start with "sim-"
	Kind   DeviceKind `json:"kind"`
	Model  ModelName  `json:"model"`
	Memory int64      `json:"memory,omitempty"` // bytes
	Driver string     `json:"driver"`           // "nvml", "sim", ...
	// Version is the release of a GPU's driver or of an ASIC's firmware. It is empty if unknown.
	Version string `json:"version,omitempty" since:"12"`
	// Algorithm is the one algorithm that an ASIC computes. It is empty if unknown.
	Algorithm string `json:"algorithm,omitempty" since:"12"`
	// Island is common to the devices of a node that are linked closely, by NVLink
	// or a NUMA node; empty: not known.
	Island string `json:"island,omitempty"`
	Sim    bool   `json:"sim,omitempty"` // simulated: its rate and money are modelled, and shown as such
	// Partitioned marks a GPU whose MIG instances work in its place. Readers call HasInstances.
	Partitioned bool `json:"partitioned,omitempty" since:"12"`
	// Conditions is all that is wrong with the device. Older agents and clusters lack it, so readers call OpenConditions.
	Conditions Conditions `json:"conditions,omitempty" since:"17"`
	// Health, Note, Code and Symptoms sum up the conditions; see ReplaceConditions. A healthy device's Note is a remark.
	Health Health `json:"health"`
	Note   string `json:"note,omitempty"`
	Code   string `json:"code,omitempty"`
	// Pace is the share of its equals' clock at which a slow GPU runs; 0: not known.
	Pace PPM `json:"pace,omitempty" since:"11"`
	// Foreign names the others who use the device or have claimed it.
	Foreign string `json:"foreign,omitempty"`
	Fill    Fill   `json:"fill,omitzero" since:"15"`
	// Defies is set where it works, or may, against orders.
	Defies Defiance `json:"defies,omitzero"`
	// Seat is where it stands, if its node reaches it over a network.
	Seat Seat `json:"seat,omitzero"`
	// Slots are the pools that an ASIC on the network has in its settings.
	Slots PoolSlots `json:"slots,omitempty" since:"16"`
	// SlotsWritten says that the agent has written the Slots. It then keeps all of them as ordered, and not only the first.
	SlotsWritten bool `json:"slots_written,omitempty" since:"17"`
	// Card names the hardware of a GPU. The parts of one GPU have the same Card.
	Card Card `json:"card,omitzero" since:"12"`
	// PowerLimit is the limit in watts that a GPU has without a cap from Sluice. It is 0 if unknown.
	PowerLimit BoardWatts `json:"power_limit,omitempty" since:"13"`
	// PowerRange says which power caps the device takes.
	PowerRange PowerRange `json:"power_range,omitzero" since:"16"`
	Symptoms   Symptoms   `json:"symptoms,omitempty" since:"16"`
	// NodeDraw is its share of its node's own draw. It is zero unless the node states or measures that draw.
	NodeDraw NodeDraw `json:"node_draw,omitzero" since:"12"`
}

// Card is a GPU as its vendor's tools show it. It is unknown if BusID is empty.
type Card struct {
	// Index is the GPU's number in those tools. It may change at a reboot.
	Index int    `json:"index"`
	BusID string `json:"bus_id"`
	// Serial is printed on the board. Most consumer cards report none.
	Serial string `json:"serial,omitempty"`
}

// Seat is the place and the address of a device that stands apart from its node. What is
// empty is not known; without a hall it stands in that of its node.
type Seat struct {
	Address string   `json:"address,omitempty"`
	MAC     string   `json:"mac,omitempty"`
	Hall    HallName `json:"hall,omitempty"`
	Rack    RackName `json:"rack,omitempty"`
	Place   string   `json:"place,omitempty"` // within the rack, as people write it
}

// Equal reports whether two descriptions are the same. It avoids reflection, because the state calls it for each change.
func (d *Device) Equal(o *Device) bool {
	hardware := d.ID == o.ID && d.UUID == o.UUID && d.Kind == o.Kind && d.Model == o.Model && d.Memory == o.Memory && d.Driver == o.Driver &&
		d.Version == o.Version && d.Algorithm == o.Algorithm && d.Sim == o.Sim && d.Partitioned == o.Partitioned
	place := d.Island == o.Island && d.Seat == o.Seat && d.Card == o.Card
	health := slices.Equal(d.Conditions, o.Conditions) && d.Health == o.Health && d.Note == o.Note && d.Code == o.Code && d.Symptoms == o.Symptoms &&
		d.Pace == o.Pace
	use := d.Foreign == o.Foreign && d.Fill == o.Fill && d.Defies == o.Defies && d.Slots == o.Slots && d.SlotsWritten == o.SlotsWritten
	power := d.PowerLimit == o.PowerLimit && d.PowerRange == o.PowerRange && d.NodeDraw == o.NodeDraw
	return hardware && place && health && use && power
}

// IsInstance reports whether a device is a MIG instance.
func (d Device) IsInstance() bool { return strings.HasPrefix(d.UUID, "MIG-") }

// NeedsNoProfile reports whether a device is a MIG instance on a filled node. No job runs there, and it mines only if a
// person writes a profile for it.
func (d Device) NeedsNoProfile() bool { return d.Filled() && d.IsInstance() }

// HasInstances reports whether MIG instances work in the GPU's place, whatever the agent's version.
func (d Device) HasInstances() bool { return d.Partitioned || releasedPartitioned(d.Note) }

// Trainable reports whether a training job can run on the device at all.
func (d Device) Trainable() bool { return d.Kind == GPU && !d.Filled() }

// Sample is one measurement of a device. Negative means not known: unknown
// stays unknown and never becomes zero.
type Sample struct {
	Device      DeviceID   `json:"device"`
	At          Instant    `json:"at"`    // real clock of the node
	Watts       BoardWatts `json:"watts"` // at the board
	MilliC      int64      `json:"milli_c"`
	Utilisation PPM        `json:"utilisation_ppm"`
	MemoryUsed  int64      `json:"memory_used"` // bytes
	Hashrate    int64      `json:"hashrate"`    // milli-hashes/s, modelled for simulated devices
	// Work of the real process behind a mining device.
	Accepted        int64 `json:"accepted"`         // shares
	Rejected        int64 `json:"rejected"`         // shares
	ProcessHashrate int64 `json:"process_hashrate"` // milli-hashes/s really computed
	Sim             bool  `json:"sim,omitempty"`
	// NodeWatts is the device's share of its node's own draw. It is 0 unless a meter has just read it.
	NodeWatts BoardWatts `json:"node_watts,omitempty"`
	// Vitals are nil where the driver has none.
	Vitals *Vitals `json:"vitals,omitempty"`
	// Pool is the host and port that a device works for by its own account; empty
	// where it does not tell or does not work.
	Pool string `json:"pool,omitempty"`
	// Boards is the share of an ASIC's hash boards that work. It is 0 unless some are known to be dead.
	Boards PPM `json:"boards_ppm,omitempty"`
	// NoPool is set while the miner or the machine says that it has no pool.
	NoPool bool `json:"no_pool,omitempty"`
	// User is for whom, likewise. It stays on the node.
	User string `json:"-"`
	// Arrived is when a device on the network was found at its address, or came back after a
	// silence. It stays on the node.
	Arrived Instant `json:"-"`
	// Setting names the power mode and target of a device that has its own. Rated is the rate
	// that the device says it should reach: 0 where it does not say, negative where the setting
	// holds it lower on purpose. Setting stays on the node.
	Setting string `json:"-"`
	Rated   int64  `json:"-"`
	// BoardFault names the dead, missing or weak hash boards of a machine that hashes. It stays on the node.
	BoardFault string `json:"-"`
	// FanFault names the stopped fans of a machine that is awake and does not hash. It stays on the node.
	FanFault string `json:"-"`
	// FanStopped says that a fan stands still although the machine hashes, or the GPU's other fans turn. It stays on the node.
	FanStopped bool `json:"-"`
	// RejectRate is the part of its shares that the pool has rejected, from a machine that counts none.
	RejectRate PPM `json:"-"`
	// Verdict is empty if the device should not mine, and from older agents.
	Verdict Verdict `json:"verdict,omitempty"`
	// Hot says that the device is near its temperature limit, or was stopped at it.
	Hot bool `json:"hot,omitempty"`
	// Symptoms are those of this moment, whether they have lasted or not.
	Symptoms   Symptoms   `json:"symptoms,omitempty"`
	HeatLimits HeatLimits `json:"heat_limits,omitzero"`
	// FanRPM is the speed of an ASIC's slowest fan that turns. It is 0 if unknown.
	FanRPM int64 `json:"fan_rpm,omitempty"`
	// PowerTarget is the power limit in an ASIC's settings. It is 0 if unknown.
	PowerTarget BoardWatts `json:"power_target,omitempty"`
	// Endpoint is the host and port to which the node has pointed the device's mining program. It may be empty.
	Endpoint string `json:"endpoint,omitempty"`
	// Shortfall is what a device with a faulty verdict mines less than usual.
	Shortfall Shortfall `json:"shortfall,omitzero"`
	// Age is how many milliseconds before At the oldest figure was measured that
	// is repeated here, as no believable one has come since.
	Age int64 `json:"age_ms,omitempty"`
}

// Shortfall is what a device mines less than usual. Rates are in milli-hashes/s.
type Shortfall struct {
	Usual   int64   `json:"usual"`
	Missing int64   `json:"missing"`
	Since   Instant `json:"since"` // real clock of the node
}

// UnknownSample returns a sample that claims nothing.
func UnknownSample(id DeviceID, at Instant) Sample {
	return Sample{Device: id, At: at, Watts: -1, MilliC: -1, Utilisation: -1, MemoryUsed: -1, Hashrate: -1, Accepted: -1, Rejected: -1, ProcessHashrate: -1}
}
