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
	// tracebackWait bounds the search, which must not hold up the verb for a node that is away.
	tracebackWait = 5 * time.Second
	// tracebackWindow is how much of a log's end is searched. A program may have survived earlier errors.
	tracebackWindow = 128 << 10
	tracebackLines  = 20
	tracebackHeader = "Traceback (most recent call last):"
)

// echoOfFailure matches the errors of launchers, and of ranks that have only lost a peer.
var echoOfFailure = pattern.New(`ChildFailedError|SignalException|CalledProcessError|DistNetworkError|DistStoreError|ncclRemoteError|Connection (closed|reset) by peer|Broken pipe|remote process exited`)

// firstTraceback returns the first Python traceback of a log that is no echo of another process's failure.
// Of chained exceptions that is the cause. Lines of other ranks are left out where ranks mark theirs.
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
		case echoOfFailure.MatchString(line):
			found = nil
		default:
			return found
		}
	}
	return nil
}

// rankPrefix matches the marks of PyTorch ("[rank1]: ") and of srun --label ("1: ").
var rankPrefix = pattern.New(`^( *\d+: )?(\[\w+\]: ?)*`)

// lastFailure returns the attempt whose failure is the job's latest news, or nil.
func lastFailure(j *sluicev1.Job) *sluicev1.Attempt {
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
	a := lastFailure(j)
	if a == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, tracebackWait)
	defer cancel()
	ref := j.GetId()
	if j.GetSweep() != "" {
		ref = indexName(j)
	}
	for _, node := range failedFirst(a) {
		lines := firstTraceback(logTail(ctx, c, j.GetId(), a, node))
		if lines == nil {
			continue
		}
		if len(lines) > tracebackLines {
			lines = slices.Concat(lines[:1], []string{"  ..."}, lines[len(lines)-tracebackLines+2:])
		}
		fmt.Fprintf(out, "\nattempt %d failed on %s:\n", a.GetNumber(), node)
		for _, line := range lines {
			fmt.Fprintf(out, "  %s\n", cli.Clean(fmt.Sprintf("%.500s", line)))
		}
		fmt.Fprintf(out, "next: sluice job logs %s --node %s\n", ref, node)
		return
	}
}

// failedFirst lists an attempt's nodes, beginning with the one that its reason names.
func failedFirst(a *sluicev1.Attempt) []string {
	nodes := client.Nodes(a)
	for _, f := range a.GetReason().GetFigures() {
		if i := slices.Index(nodes, f.GetText()); i > 0 {
			return slices.Concat(nodes[i:i+1], nodes[:i], nodes[i+1:])
		}
	}
	return nodes
}

// logTail returns the end of a node's log, as far as it can be read.
func logTail(ctx context.Context, c *client.Client, id string, a *sluicev1.Attempt, node string) string {
	var tail []byte
	c.ReadLog(ctx, &sluicev1.JobLogsRequest{Id: id, Attempt: a.GetNumber(), Node: node}, func(m *sluicev1.JobLogsResponse) error {
		if m.GetNode() == node { // An older server sends the first node's log instead.
			tail = append(tail[max(len(tail)-tracebackWindow, 0):], m.GetData()...)
		}
		return nil
	})
	return string(tail)
}
