package jobcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

const (
	// tracebackSearchTimeout limits the search of the logs, so that an unreachable node does not stall the command.
	tracebackSearchTimeout = 5 * time.Second
	// tracebackSearchBytes is how much of a log's end is searched. A program may have survived earlier errors.
	tracebackSearchBytes = 128 << 10
	// tracebackSearchLines keeps a long log from crossing a slow link.
	tracebackSearchLines = 10_000
	maxTracebackLines    = 20
	tracebackHeader      = "Traceback (most recent call last):"
)

// secondaryErrorPattern matches Python errors that merely follow from another process's failure: those of a launcher whose
// child failed, and of a training process that lost its connection to a peer.
var secondaryErrorPattern = pattern.New(`ChildFailedError|SignalException|CalledProcessError|DistNetworkError|DistStoreError|ncclRemoteError|Connection (closed|reset) by peer|Broken pipe|remote process exited`)

// firstTraceback returns the first Python traceback in a log that does not merely follow from another process's
// failure. For chained exceptions this is the original cause. If lines have rank prefixes, other ranks' are
// skipped.
func firstTraceback(log string) []string {
	var found []string
	prefix := ""
	for line := range strings.Lines(log) {
		line = strings.TrimRight(line, "\r\n")
		if before, ok := strings.CutSuffix(line, tracebackHeader); ok && found == nil {
			found, prefix = []string{tracebackHeader}, rankPrefix.FindString(before)
			continue
		}
		line, own := strings.CutPrefix(line, prefix)
		if found == nil || !own || line == "" || line == tracebackHeader {
			continue
		}
		found = append(found, line)
		switch {
		case strings.HasPrefix(line, " "):
		case secondaryErrorPattern.MatchString(line):
			found = nil
		default:
			return found
		}
	}
	return nil
}

// rankPrefix matches the process number that PyTorch ("[rank1]: ") or srun --label ("1: ") puts before a log line.
var rankPrefix = pattern.New(`^( *\d+: )?(\[\w+\]: ?)*`)

// lastAttemptIfFailed returns the job's last attempt if that exited with a non-zero code. It returns nil otherwise, and
// also if the job was cancelled or the caller may not see its details.
func lastAttemptIfFailed(j *sluicev1.Job) *sluicev1.Attempt {
	n := len(j.GetAttempts())
	if n == 0 || j.GetWithheld() || j.GetPhase() == string(workload.Cancelled) {
		return nil
	}
	if a := j.GetAttempts()[n-1]; a.GetPhase() == string(workload.Exited) && a.GetExitCode() != 0 {
		return a
	}
	return nil
}

// printFailure prints the traceback that began a job's failure, if a node's log has one, and the command
// that shows the log.
func printFailure(ctx context.Context, c *client.Client, out io.Writer, j *sluicev1.Job) {
	a := lastAttemptIfFailed(j)
	if a == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, tracebackSearchTimeout)
	defer cancel()
	for _, node := range nodesWithFailedFirst(a) {
		lines := firstTraceback(readLogTail(ctx, c, j.GetId(), a, node))
		if lines == nil {
			continue
		}
		if len(lines) > maxTracebackLines {
			lines = slices.Concat(lines[:1], []string{"  ..."}, lines[len(lines)-maxTracebackLines+2:])
		}
		fmt.Fprintf(out, "\nattempt %d failed on %s:\n", a.GetNumber(), node)
		for _, line := range lines {
			fmt.Fprintf(out, "  %s\n", cli.Clean(fmt.Sprintf("%.500s", line)))
		}
		fmt.Fprintf(out, "next: sluice job logs %s --node %s\n", cli.JobRef(j), node)
		return
	}
}

// nodesWithFailedFirst returns an attempt's nodes. The node that the attempt's failure reason names, if any, comes first.
func nodesWithFailedFirst(a *sluicev1.Attempt) []string {
	nodes := client.Nodes(a)
	for _, f := range a.GetReason().GetFigures() {
		if i := slices.Index(nodes, f.GetText()); i > 0 {
			return slices.Concat(nodes[i:i+1], nodes[:i], nodes[i+1:])
		}
	}
	return nodes
}

// readLogTail returns the end of a node's log, as far as it can be read.
func readLogTail(ctx context.Context, c *client.Client, id string, a *sluicev1.Attempt, node string) string {
	var tail []byte
	c.ReadLog(ctx, &sluicev1.JobLogsRequest{Id: id, Attempt: a.GetNumber(), Node: node, Tail: tracebackSearchLines}, func(m *sluicev1.JobLogsResponse) error {
		if m.GetNode() == node { // An older server sends the first node's log instead.
			tail = append(tail[max(len(tail)-tracebackSearchBytes, 0):], m.GetData()...)
		}
		return nil
	})
	return string(tail)
}
