package slurmtools

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// slurmUnits selects how sizes are formatted: in a requested unit, unconverted, or as Slurm does by
// default, in the largest unit that is exact to a half.
type slurmUnits struct {
	to  string // to is K, M, G, T or P, or "" if no unit was requested.
	raw bool
}

const unitLetters = "KMGTP"

func (a *app) slurmUnits(tool string, given givenOptions) (slurmUnits, error) {
	u := slurmUnits{to: strings.ToUpper(given.last("units")), raw: given.has("noconvert")}
	if given.has("units") && (len(u.to) != 1 || !strings.Contains(unitLetters, u.to)) {
		return u, workload.Errorf(workload.Invalid, "%s: Invalid --units=%s", tool, given.last("units")).Hint("one of K, M, G, T and P")
	}
	return u, nil
}

func (u slurmUnits) size(bytes int64) string {
	n, unit := float64(bytes), 0
	switch {
	case bytes == 0:
		return "0"
	case u.to != "":
		for unit = 0; unit <= strings.Index(unitLetters, u.to); unit++ {
			n /= 1024
		}
	case !u.raw:
		for n >= 1024 && int64(n)%512 == 0 && unit < len(unitLetters) {
			n /= 1024
			unit++
		}
	}
	return inUnit(n, unit)
}

// mebibytes formats a size that Slurm keeps in MiB: 4096M or 4G.
func (u slurmUnits) mebibytes(n int64) string {
	if u.raw && u.to == "" {
		return strconv.FormatInt(n, 10) + "M"
	}
	return u.size(n << 20)
}

// energy formats joules, with a decimal prefix for large values.
func (u slurmUnits) energy(joules int64) string {
	n, unit := float64(joules), 0
	for n >= 1000 && !u.raw && unit < len(unitLetters) {
		n /= 1000
		unit++
	}
	return inUnit(n, unit)
}

func inUnit(n float64, unit int) string {
	letter := ""
	if unit > 0 {
		letter = unitLetters[unit-1 : unit]
	}
	if n == float64(int64(n)) {
		return strconv.FormatInt(int64(n), 10) + letter
	}
	return strconv.FormatFloat(n, 'f', 2, 64) + letter
}

// slurmCPU writes processor time as Slurm does: with milliseconds below an hour.
func slurmCPU(ms int64) string {
	if ms%1000 == 0 || ms >= time.Hour.Milliseconds() {
		return slurmTime(time.Duration(ms)*time.Millisecond, true)
	}
	return fmt.Sprintf("%02d:%02d.%03d", ms/60_000, ms/1000%60, ms%1000)
}

// stepCell returns a cell for a figure that Slurm keeps only for steps. A job without a script has no
// step here, so its own line shows the figure.
func stepCell(cell func(record, *sluicev1.Usage) string) func(record) string {
	return func(r record) string {
		u := r.attempt().GetUsage()
		if u == nil || u.GetNodes() == 0 || (!r.batch && r.spec.Run.Script != "") {
			return ""
		}
		return cell(r, u)
	}
}

// cpuTimeCell returns a cell for processor time, which a job's line shows too.
func cpuTimeCell(ms func(*sluicev1.Usage) int64) func(record) string {
	return func(r record) string { return slurmCPU(ms(r.attempt().GetUsage())) }
}

func cpuTime(u *sluicev1.Usage) int64 { return u.GetUserMs() + u.GetSystemMs() }

// singleNodeCell returns a cell for a figure that is known only if a single node reported.
func singleNodeCell(cell func(record, *sluicev1.Usage) string) func(record) string {
	return stepCell(func(r record, u *sluicev1.Usage) string {
		if u.GetNodes() > 1 {
			return ""
		}
		return cell(r, u)
	})
}

func joules(r record) int64 { return r.GetSpent().GetWh() * 3600 }

// tresUsed lists what Slurm calls trackable resources.
func (r record) tresUsed(u *sluicev1.Usage, cpuMs, memory int64) string {
	text := "cpu=" + slurmTime(time.Duration(cpuMs)*time.Millisecond, true)
	if u.GetGpuWatchedMs() > 0 {
		text += fmt.Sprintf(",gres/gpumem=%s,gres/gpuutil=%d", r.units.size(u.GetGpuPeakMemory()), 100*u.GetGpuBusyMs()/u.GetGpuWatchedMs())
	}
	return text + ",mem=" + r.units.size(memory)
}

var (
	aveCPU = stepCell(func(_ record, u *sluicev1.Usage) string {
		return slurmTime(time.Duration(cpuTime(u)/int64(u.GetNodes()))*time.Millisecond, true)
	})
	minCPU = singleNodeCell(func(_ record, u *sluicev1.Usage) string {
		return slurmTime(time.Duration(cpuTime(u))*time.Millisecond, true)
	})
	aveRSS = stepCell(func(r record, u *sluicev1.Usage) string {
		return r.units.size(u.GetPeakMemorySum() / int64(u.GetNodes()))
	})
	maxRSS = stepCell(func(r record, u *sluicev1.Usage) string { return r.units.size(u.GetPeakMemory()) })

	onlyNode = singleNodeCell(func(r record, _ *sluicev1.Usage) string { return r.batchHost() })
	onlyTask = singleNodeCell(func(record, *sluicev1.Usage) string { return "0" })

	usedInAve = stepCell(func(r record, u *sluicev1.Usage) string {
		return r.tresUsed(u, cpuTime(u)/int64(u.GetNodes()), u.GetPeakMemorySum()/int64(u.GetNodes()))
	})
	usedInMax = singleNodeCell(func(r record, u *sluicev1.Usage) string { return r.tresUsed(u, cpuTime(u), u.GetPeakMemory()) })
	usedInTot = stepCell(func(r record, u *sluicev1.Usage) string { return r.tresUsed(u, cpuTime(u), u.GetPeakMemorySum()) })

	consumed    = func(r record) string { return r.units.energy(joules(r)) }
	consumedRaw = func(r record) string { return strconv.FormatInt(joules(r), 10) }
)

// cpuJSON converts processor time to the JSON of sacct.
func cpuJSON(u *sluicev1.Usage) (user, system, total object) {
	of := func(ms int64) object { return object{"seconds": ms / 1000, "microseconds": ms % 1000 * 1000} }
	return of(u.GetUserMs()), of(u.GetSystemMs()), of(cpuTime(u))
}

// usedJSON converts a step's usage to the JSON of sacct.
func usedJSON(u *sluicev1.Usage) object {
	if u.GetNodes() == 0 {
		return object{"max": []object{}, "min": []object{}, "average": []object{}, "total": []object{}}
	}
	list := func(cpuMs, memory int64) []object {
		return []object{{"type": "cpu", "name": "", "id": 1, "count": cpuMs}, {"type": "mem", "name": "", "id": 2, "count": memory}}
	}
	n := int64(u.GetNodes())
	return object{"max": list(cpuTime(u), u.GetPeakMemory()), "min": []object{}, "average": list(cpuTime(u)/n, u.GetPeakMemorySum()/n), "total": list(cpuTime(u), u.GetPeakMemorySum())}
}

// tresJSON converts a job's requested resources to the JSON of sacct.
func (j slurmJob) tresJSON() []object {
	gpus := j.gpuCount()
	return []object{{"type": "cpu", "name": "", "id": 1, "count": j.cpuCount()}, {"type": "mem", "name": "", "id": 2, "count": j.memoryBytes() >> 20}, {"type": "node", "name": "", "id": 4, "count": j.nodeCount()},
		{"type": "billing", "name": "", "id": 5, "count": gpus}, {"type": "gres", "name": "gpu", "id": 1001, "count": gpus}}
}
