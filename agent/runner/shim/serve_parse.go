//go:build linux

package shim

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// maxMetrics bounds the bytes that the shim reads of a replica's metrics.
const maxMetrics = 8 << 20

// sumMetrics adds up all series of the named metrics in Prometheus' text format, and rounds up. The
// Prometheus libraries would slow down the start of every shim.
func sumMetrics(r io.Reader, names []string) (int64, error) {
	limited := &io.LimitedReader{R: r, N: maxMetrics}
	found := make([]bool, len(names))
	sum := 0.0
	lines := bufio.NewScanner(limited)
	for lines.Scan() {
		line := strings.TrimSpace(lines.Text())
		end := strings.IndexAny(line, "{ \t")
		i := slices.Index(names, line[:max(end, 0)])
		if i < 0 {
			continue
		}
		// A label's value may hold any character, but no brace follows the labels.
		fields := strings.Fields(line[max(end, strings.LastIndexByte(line, '}')+1):])
		value := math.NaN()
		if len(fields) > 0 {
			if parsed, err := strconv.ParseFloat(fields[0], 64); err == nil {
				value = parsed
			}
		}
		if math.IsNaN(value) || value < 0 {
			return 0, fmt.Errorf("gives no count for %s", names[i])
		}
		sum, found[i] = sum+value, true
	}
	if lines.Err() != nil || limited.N == 0 {
		return 0, errors.New("is too long, or breaks off")
	}
	if i := slices.Index(found, false); i >= 0 {
		return 0, fmt.Errorf("has no metric %s", names[i])
	}
	return int64(math.Ceil(min(sum, workload.MaxLoad))), nil
}

// checkListener refuses a port on which another account listens. Jobs share the node's addresses,
// so another tenant's job could take the port while the replica starts, and would get its requests.
func checkListener(port int, owner Reach) error {
	if !owner.Switch || owner.UID == 0 {
		return nil
	}
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, _ := os.ReadFile(file) // A node without IPv6 lacks the second file.
		if hasForeignListener(string(table), port, owner.UID) {
			return fmt.Errorf("another account listens on port %d", port)
		}
	}
	return nil
}

// hasForeignListener reads a table in the form of /proc/net/tcp.
func hasForeignListener(table string, port int, uid uint32) bool {
	const localAddress, state, account, listening = 1, 3, 7, "0A"
	suffix := fmt.Sprintf(":%04X", port)
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) > account && f[state] == listening && strings.HasSuffix(f[localAddress], suffix) && f[account] != fmt.Sprint(uid) {
			return true
		}
	}
	return false
}
