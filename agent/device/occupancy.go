package device

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/sluice-project/sluice/agent/device/vacancy"
	"github.com/sluice-project/sluice/workload"
)

// Occupancy joins a device's fresh sample with its processes. A share has those of its whole card.
func (s *Set) Occupancy(ctx context.Context, d workload.Device, sample workload.Sample) vacancy.GPU {
	_, shares := workload.CardOf(d.UUID)
	g := vacancy.GPU{Total: d.Memory * int64(shares), Used: sample.MemoryUsed}
	driver, _ := s.Driver(d.ID)
	if t, lists := driver.(Tenants); lists {
		list, err := bounded(ctx, s, driver.Name()+"/"+d.UUID, func(ctx context.Context) ([]vacancy.Process, error) {
			return t.Processes(ctx, d.UUID)
		})
		g.Processes, g.Listed = list, err == nil
	}
	g.Attributed = g.Listed && !strings.HasPrefix(d.UUID, "MIG-") // Compute instances share their memory.
	return g
}

// ReadOccupancy samples a device for its Occupancy.
func (s *Set) ReadOccupancy(ctx context.Context, d workload.Device) (vacancy.GPU, error) {
	sample, err := s.Sample(ctx, d.ID)
	if err != nil {
		return vacancy.GPU{}, err
	}
	return s.Occupancy(ctx, d, sample), nil
}

// ProcessName returns "" for a process that has gone.
func ProcessName(pid int) string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	return strings.ToValidUTF8(strings.TrimSpace(string(name)), "?")
}
