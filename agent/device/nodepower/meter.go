// Package nodepower finds what a node draws besides its GPUs, and divides that draw among its devices.
package nodepower

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A Meter reads the draw of the whole machine in watts, GPUs included.
type Meter func(context.Context) (int64, error)

const (
	// maxAveraging is the longest span over which a meter may average. A slower meter cannot be
	// compared with the present draw of the GPUs.
	maxAveraging = 10 * time.Second
	// maxMachineWatts is the highest reading that is believed. ACPI reports an unknown draw as 4.3 MW.
	maxMachineWatts = 2 * workload.MaxNodeWatts
)

// ACPI reads the kernel's driver power_meter below root, which is /sys/class/hwmon.
func ACPI(root string) Meter {
	return func(context.Context) (int64, error) {
		dir, err := findACPI(root)
		if err != nil {
			return 0, err
		}
		millis, err := readNumber(dir, "power1_average_interval")
		if err == nil && millis > maxAveraging.Milliseconds() {
			return 0, workload.Errorf(workload.Unavailable, "the ACPI power meter averages over %d s, and the limit is %s", millis/1000, maxAveraging).
				Hint("write 1000 to %s, or use --node-meter ipmi", filepath.Join(dir, "power1_average_interval"))
		}
		microwatts, err := readNumber(dir, "power1_average")
		if err != nil {
			return 0, workload.Errorf(workload.Unavailable, "the ACPI power meter gives no reading: %w", err).Hint("modprobe acpi_ipmi, or use --node-meter ipmi")
		}
		return checkReading(microwatts / 1_000_000)
	}
}

// findACPI returns the directory of the machine's only meter. Older kernels keep the files in the
// subdirectory "device".
func findACPI(root string) (string, error) {
	entries, _ := os.ReadDir(root) // A machine without sensors may lack the directory.
	var found []string
	for _, e := range entries {
		for _, dir := range []string{filepath.Join(root, e.Name()), filepath.Join(root, e.Name(), "device")} {
			_, err := os.Stat(filepath.Join(dir, "power1_average"))
			if err == nil && readText(dir, "name") == "power_meter" && readText(dir, "power1_is_battery") != "1" {
				found = append(found, dir)
				break
			}
		}
	}
	switch len(found) {
	case 0:
		return "", workload.Errorf(workload.Unavailable, "%s has no ACPI power meter", root).Hint("modprobe acpi_power_meter, or use --node-meter ipmi")
	case 1:
		return found[0], nil
	}
	return "", workload.Errorf(workload.Unavailable, "%s has %d ACPI power meters, which may overlap", root, len(found)).Hint("use --node-meter ipmi")
}

func readText(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name)) // A missing attribute is an empty one.
	return strings.TrimSpace(string(text))
}

func readNumber(dir, name string) (int64, error) {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
}

// IPMI asks the machine's own management controller for its DCMI power reading. program is ipmitool.
func IPMI(program string) Meter {
	return func(ctx context.Context) (int64, error) {
		cmd := exec.CommandContext(ctx, program, "dcmi", "power", "reading")
		cmd.WaitDelay = time.Second
		out, err := cmd.Output()
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && len(exit.Stderr) > 0 {
			line, _, _ := strings.Cut(strings.TrimSpace(string(exit.Stderr)), "\n")
			err = errors.New(line)
		}
		if err != nil {
			return 0, workload.Errorf(workload.Unavailable, "ipmitool dcmi power reading: %w", err).Hint("install ipmitool, modprobe ipmi_devintf, and run the agent as root")
		}
		return parseDCMI(string(out))
	}
}

// parseDCMI reads the output of `ipmitool dcmi power reading`.
func parseDCMI(out string) (int64, error) {
	values := map[string]string{}
	for line := range strings.Lines(out) {
		key, value, _ := strings.Cut(line, ":")
		values[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	if values["Power reading state is"] == "deactivated" {
		return 0, workload.Errorf(workload.Unavailable, "the BMC does not measure power").Hint("enable power monitoring in the BMC, or give only --node-power")
	}
	digits, isWatts := strings.CutSuffix(values["Instantaneous power reading"], " Watts")
	watts, err := strconv.ParseInt(digits, 10, 64)
	if !isWatts || err != nil {
		return 0, workload.Errorf(workload.Unavailable, "ipmitool printed no instantaneous power reading").Hint("ipmitool dcmi power reading")
	}
	return checkReading(watts)
}

// checkReading refuses what firmware reports in place of a reading.
func checkReading(watts int64) (int64, error) {
	if watts <= 0 || watts > maxMachineWatts {
		return 0, workload.Errorf(workload.Unavailable, "the meter reads %d W, which is implausible for a running machine", watts).Hint("try the other --node-meter, or give only --node-power")
	}
	return watts, nil
}
