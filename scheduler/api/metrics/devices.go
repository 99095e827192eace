package metrics

import (
	"bufio"
	"compress/gzip"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/sluice-project/sluice/scheduler/metering"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A line for each device and node, at an address of its own: it is a hundred times as long
// as the rest, so that who pays for series can ask for it more seldom or not at all. It is
// written without the library, which takes a second and 100 MB for 10,000 devices.

// deviceSeries is a metric with a value for each device. The names that begin with DCGM, and
// the labels beside them, are those of NVIDIA's exporter, so that its boards work.
type deviceSeries struct {
	name, kind, help string
	dcgm             bool
	more             func(line []byte, d *reported) []byte // further labels
	value            func(d *reported) (float64, bool)
}

// reported is a device with what its node last said of it.
type reported struct {
	*state.Device
	sample workload.Sample
}

func known(v int64, per float64) (float64, bool) { return float64(v) / per, v >= 0 }

var everyDevice = []deviceSeries{
	{name: "sluice_device_info", kind: "gauge", help: "Always 1; the labels give a device's identity and place.", more: func(line []byte, d *reported) []byte {
		line = tag(tag(tag(line, "site", string(d.Site)), "hall", string(d.Hall)), "rack", string(d.Rack))
		return tag(tag(tag(line, "kind", string(d.Kind)), "model", string(d.Model)), "uuid", d.UUID)
	}, value: func(*reported) (float64, bool) { return 1, true }},
	{name: "sluice_device_use", kind: "gauge", help: "Always 1; the labels give a device's use and coin.", more: func(line []byte, d *reported) []byte {
		coin := ""
		if d.Use.Kind == workload.Mining {
			coin = string(d.Use.Option.Coin())
		}
		return tag(tag(line, "use", string(d.Use.Kind)), "coin", coin)
	}, value: func(*reported) (float64, bool) { return 1, true }},
	{name: "sluice_device_healthy", kind: "gauge", help: "1 if a device may be given work.", value: func(d *reported) (float64, bool) { return one(d.Health.Usable()), true }},
	{name: "sluice_device_power_watts", kind: "gauge", help: "Draw at the board.", value: func(d *reported) (float64, bool) { return known(d.sample.Watts, 1) }},
	{name: "sluice_device_temperature_celsius", kind: "gauge", help: "Temperature.", value: func(d *reported) (float64, bool) {
		return float64(d.sample.MilliC) / 1000, d.sample.MilliC != -1
	}},
	{name: "sluice_device_hashrate", kind: "gauge", help: "Hashes a second.", value: func(d *reported) (float64, bool) {
		v, ok := known(d.sample.Hashrate, 1000)
		return v, ok && d.Use.Kind == workload.Mining
	}},
	{name: "sluice_device_shares_accepted_total", kind: "counter", help: "Shares that pools took, since the miner started.", value: func(d *reported) (float64, bool) { return known(d.sample.Accepted, 1) }},
	{name: "sluice_device_shares_rejected_total", kind: "counter", help: "Shares that pools refused, since the miner started.", value: func(d *reported) (float64, bool) { return known(d.sample.Rejected, 1) }},
	{name: "DCGM_FI_DEV_GPU_TEMP", kind: "gauge", dcgm: true, help: "GPU temperature (in C).", value: func(d *reported) (float64, bool) {
		return float64(d.sample.MilliC / 1000), d.sample.MilliC != -1
	}},
	{name: "DCGM_FI_DEV_POWER_USAGE", kind: "gauge", dcgm: true, help: "Power draw (in W).", value: func(d *reported) (float64, bool) { return known(d.sample.Watts, 1) }},
	{name: "DCGM_FI_DEV_GPU_UTIL", kind: "gauge", dcgm: true, help: "GPU utilization (in %).", value: func(d *reported) (float64, bool) { return known(int64(d.sample.Utilisation), 10_000) }},
	{name: "DCGM_FI_DEV_FB_USED", kind: "gauge", dcgm: true, help: "Framebuffer memory used (in MiB).", value: func(d *reported) (float64, bool) {
		return float64(d.sample.MemoryUsed >> 20), d.sample.MemoryUsed >= 0
	}},
	{name: "DCGM_FI_DEV_FB_FREE", kind: "gauge", dcgm: true, help: "Framebuffer memory free (in MiB).", value: func(d *reported) (float64, bool) {
		return float64((d.Memory - d.sample.MemoryUsed) >> 20), d.sample.MemoryUsed >= 0 && d.Memory >= d.sample.MemoryUsed
	}},
	dcgmVital("DCGM_FI_DEV_SM_CLOCK", "gauge", "SM clock frequency (in MHz).", 1, func(v *workload.Vitals) int64 { return v.CoreMHz }),
	dcgmVital("DCGM_FI_DEV_MEM_CLOCK", "gauge", "Memory clock frequency (in MHz).", 1, func(v *workload.Vitals) int64 { return v.MemoryMHz }),
	dcgmVital("DCGM_FI_DEV_CLOCKS_EVENT_REASONS", "gauge", "Bits of why clocks are held down: 0x4 power cap, 0x8 hardware slowdown, 0x20 and 0x40 heat, 0x80 power brake.", 1, func(v *workload.Vitals) int64 { return v.Throttle }),
	dcgmVital("DCGM_FI_DEV_FAN_SPEED", "gauge", "Fan speed (in %).", 1, func(v *workload.Vitals) int64 { return v.FanPercent }),
	dcgmVital("DCGM_FI_DEV_ENFORCED_POWER_LIMIT", "gauge", "Power limit in force (in W).", 1000, func(v *workload.Vitals) int64 { return v.LimitMW }),
	dcgmVital("DCGM_FI_DEV_TOTAL_ENERGY_CONSUMPTION", "counter", "Energy since the driver was loaded (in mJ).", 1, func(v *workload.Vitals) int64 { return v.EnergyMJ }),
	dcgmVital("DCGM_FI_DEV_ECC_SBE_VOL_TOTAL", "counter", "Corrected memory errors since the driver was loaded.", 1, func(v *workload.Vitals) int64 { return v.Corrected }),
	dcgmVital("DCGM_FI_DEV_ECC_DBE_VOL_TOTAL", "counter", "Uncorrectable memory errors since the driver was loaded.", 1, func(v *workload.Vitals) int64 { return v.Uncorrected }),
	dcgmVital("DCGM_FI_DEV_ECC_SBE_AGG_TOTAL", "counter", "Corrected memory errors in the life of the GPU.", 1, func(v *workload.Vitals) int64 { return v.EverCorrected }),
	dcgmVital("DCGM_FI_DEV_ECC_DBE_AGG_TOTAL", "counter", "Uncorrectable memory errors in the life of the GPU.", 1, func(v *workload.Vitals) int64 { return v.EverUncorrected }),
	dcgmVital("DCGM_FI_DEV_CORRECTABLE_REMAPPED_ROWS", "counter", "Rows remapped after corrected errors.", 1, func(v *workload.Vitals) int64 { return v.RowsCorrected }),
	dcgmVital("DCGM_FI_DEV_UNCORRECTABLE_REMAPPED_ROWS", "counter", "Rows remapped after uncorrectable errors.", 1, func(v *workload.Vitals) int64 { return v.RowsUncorrected }),
	dcgmVital("DCGM_FI_DEV_ROW_REMAP_PENDING", "gauge", "1 while a remapping of rows waits for a reset.", 1, func(v *workload.Vitals) int64 { return v.RowsPending }),
	dcgmVital("DCGM_FI_DEV_ROW_REMAP_FAILURE", "gauge", "1 if a remapping of rows has failed.", 1, func(v *workload.Vitals) int64 { return v.RowsFailed }),
	{name: "DCGM_FI_DEV_XID_ERRORS", kind: "gauge", dcgm: true, help: "The last Xid since the agent started; 0 if there was none.", value: lastXid},
	{name: "sluice_device_xids_total", kind: "counter", help: "Xids since the agent started. An Xid counts twice if both the library and the kernel's log report it.", value: vital(1, func(v *workload.Vitals) int64 { return v.Xids })},
	{name: "sluice_device_nvlinks_up", kind: "gauge", help: "NVLinks that are up.", value: vital(1, func(v *workload.Vitals) int64 { return v.Links })},
	{name: "sluice_device_fault", kind: "gauge", help: "1, with the health and the fault of a device that is not healthy.", more: func(line []byte, d *reported) []byte {
		return tag(tag(line, "health", string(d.Health)), "code", d.Code)
	}, value: func(d *reported) (float64, bool) { return 1, d.Health != workload.Healthy }},
}

// vital is one of a GPU's further figures, divided by per.
func vital(per float64, get func(*workload.Vitals) int64) func(*reported) (float64, bool) {
	return func(d *reported) (float64, bool) {
		if d.sample.Vitals == nil {
			return 0, false
		}
		return known(get(d.sample.Vitals), per)
	}
}

func dcgmVital(name, kind, help string, per float64, get func(*workload.Vitals) int64) deviceSeries {
	return deviceSeries{name: name, kind: kind, help: help, dcgm: true, value: vital(per, get)}
}

// lastXid is the one that a GPU is held for, where it answers no more.
func lastXid(d *reported) (float64, bool) {
	if v := d.sample.Vitals; v != nil && v.Xid > 0 {
		return float64(v.Xid), true
	}
	if digits, is := strings.CutPrefix(d.Code, "xid-"); is {
		xid, err := strconv.Atoi(digits)
		return float64(xid), err == nil
	}
	return 0, d.sample.Vitals != nil
}

// tag appends `name="value",`; nothing where there is no value, as Prometheus has it.
func tag(line []byte, name, value string) []byte {
	if value == "" {
		return line
	}
	line = append(append(line, name...), '=', '"')
	for i := range len(value) {
		if c := value[i]; c < ' ' || c == '"' || c == '\\' || c >= utf8.RuneSelf {
			value = escaped.Replace(strings.ToValidUTF8(value, "?"))
			break
		}
	}
	return append(append(line, value...), '"', ',')
}

var escaped = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// ownLabels tell a device apart in our series.
func ownLabels(line []byte, d *reported) []byte {
	return tag(tag(line, "device", string(d.ID)), "node", string(d.Node))
}

// dcgmLabels are those of NVIDIA's exporter. A target's own address is laid over instance,
// unless honor_labels is set: then boards that choose by instance choose a node.
func dcgmLabels(line []byte, d *reported) []byte {
	slot := strconv.Itoa(d.ID.Slot())
	line = tag(tag(line, "gpu", slot), "UUID", d.UUID)
	line = append(append(append(line, `device="nvidia`...), slot...), `",`...)
	line = tag(line, "modelName", string(d.Model))
	return tag(tag(line, "hostname", string(d.Node)), "instance", string(d.Node))
}

// ServeDevices answers with what the leader hears; the other servers have nothing to say,
// so that each device is there once.
func (m *Metrics) ServeDevices(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	var to io.Writer = w
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		z := zippers.Get().(*gzip.Writer)
		defer zippers.Put(z)
		z.Reset(w)
		defer z.Close()
		to = z
	}
	if g := m.source.Group(r.Context()); g.Leader == "" || g.Leader != g.Self {
		return
	}
	out := bufio.NewWriterSize(to, 64<<10)
	m.writeDevices(out)
	_ = out.Flush() // the reader has gone
}

// reports are lent from one scrape to the next: of many devices they are megabytes.
var reports = sync.Pool{New: func() any { return new([]reported) }}

func (m *Metrics) writeDevices(out *bufio.Writer) {
	v := m.source.View()
	line := make([]byte, 0, 1<<10)
	end := func(value float64) { // the last comma becomes the closing brace
		line[len(line)-1] = '}'
		line = append(strconv.AppendFloat(append(line, ' '), value, 'g', -1, 64), '\n')
		_, _ = out.Write(line) // its first error stays, and nobody reads on
	}
	out.WriteString("# HELP sluice_node_up 1 while a node answers.\n# TYPE sluice_node_up gauge\n")
	for _, n := range v.Nodes.Refs() {
		line = tag(tag(tag(append(line[:0], "sluice_node_up{"...), "node", string(n.ID)), "site", string(n.Site)), "version", n.Version)
		end(one(!n.Silent))
	}
	f := metering.NewSnapshot(v, m.source)
	lent := reports.Get().(*[]reported)
	devices := (*lent)[:0]
	defer func() {
		clear(devices) // or they would keep the state
		*lent = devices
		reports.Put(lent)
	}()
	for _, d := range v.Devices.Refs() {
		devices = append(devices, reported{d, f.Sample(*d)})
	}
	for _, s := range everyDevice {
		out.WriteString("# HELP " + s.name + " " + s.help + "\n# TYPE " + s.name + " " + s.kind + "\n")
		for i := range devices {
			d := &devices[i]
			value, ok := s.value(d)
			if !ok || s.dcgm && d.Kind != workload.GPU {
				continue
			}
			line = append(append(line[:0], s.name...), '{')
			if s.dcgm {
				line = dcgmLabels(line, d)
			} else {
				line = ownLabels(line, d)
			}
			if s.more != nil {
				line = s.more(line, d)
			}
			end(value)
		}
	}
}

var zippers = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // that level exists
	return z
}}
