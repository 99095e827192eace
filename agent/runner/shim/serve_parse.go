//go:build linux

package shim

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
)

// maxMetrics bounds the bytes that the shim reads of a replica's metrics.
const maxMetrics = 8 << 20

// sumMetrics adds up the series of each named metric in Prometheus' text format. A sum is NaN if a series is no count.
// The Prometheus libraries would slow down the start of every shim.
func sumMetrics(r io.Reader, names []string) (map[string]float64, error) {
	limited := &io.LimitedReader{R: r, N: maxMetrics}
	sums, totals := map[string]float64{}, map[string]float64{}
	lines := bufio.NewScanner(limited)
	for lines.Scan() {
		line := strings.TrimSpace(lines.Text())
		end := strings.IndexAny(line, "{ \t")
		name := line[:max(end, 0)]
		if !slices.Contains(names, name) {
			continue
		}
		// A label's value may hold any character, but no brace follows the labels.
		fields := strings.Fields(line[max(end, strings.LastIndexByte(line, '}')+1):])
		value := math.NaN()
		if len(fields) > 0 {
			if parsed, err := strconv.ParseFloat(fields[0], 64); err == nil && parsed >= 0 {
				value = parsed
			}
		}
		sums[name] += value
		if isPriorityTotal(name, line) {
			totals[name] += value
		}
	}
	if lines.Err() != nil || limited.N == 0 {
		return nil, errors.New("is too long, or breaks off")
	}
	maps.Copy(sums, totals)
	return sums, nil
}

// isPriorityTotal finds the series in which SGLang totals a gauge of requests, beside one series for each priority.
func isPriorityTotal(name, line string) bool {
	requests := strings.HasPrefix(name, "sglang") && strings.HasSuffix(name, "_reqs")
	return requests && (strings.Contains(line, `{priority=""`) || strings.Contains(line, `,priority=""`))
}

// checkListener refuses a port on which another account listens. Jobs share the node's addresses,
// so another tenant's job could take the port while the replica starts, and would get its requests.
func checkListener(table string, port int, owner Reach) error {
	if !owner.Switch || owner.UID == 0 {
		return nil
	}
	if hasForeignListener(table, port, owner.UID) {
		return fmt.Errorf("another account listens on port %d", port)
	}
	return nil
}

// socketTable returns the node's TCP sockets.
func socketTable() string {
	v4, _ := os.ReadFile("/proc/net/tcp")
	v6, _ := os.ReadFile("/proc/net/tcp6") // A node without IPv6 lacks this file.
	return string(v4) + string(v6)
}

// listenerOwners lists the account of each socket that listens on a port.
func listenerOwners(table string, port int) (uids []string) {
	const listening = "0A"
	const addressField, stateField, accountField = 1, 3, 7
	suffix := fmt.Sprintf(":%04X", port)
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) > accountField && f[stateField] == listening && strings.HasSuffix(f[addressField], suffix) {
			uids = append(uids, f[accountField])
		}
	}
	return uids
}

// hasForeignListener reads a table in the form of /proc/net/tcp.
func hasForeignListener(table string, port int, uid uint32) bool {
	return slices.ContainsFunc(listenerOwners(table, port), func(owner string) bool { return owner != fmt.Sprint(uid) })
}
