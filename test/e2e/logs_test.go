package e2e

import (
	"strings"
	"testing"
)

// A researcher reads every node's output, and handles a sweep as a whole.
func TestLogsAndSweeps(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--no-jobs", "--nodes", "2", "--gpus-per-node", "2")
	submit := func(rest, script string) string {
		return d.must("kind: Job\ntenant: research\nvalue: {bid: 9 USD/GPU-h}\nlimits: {attempts: 1}\n"+rest+"\nrun:\n  command:\n  - sh\n  - -c\n  - |\n    "+script+"\n", "job", "submit", "-")
	}
	expect := func(code int, want []string, args ...string) {
		t.Helper()
		a := d.run("", append([]string{"job"}, args...)...)
		for _, text := range want {
			if a.code != code || !strings.Contains(a.out+a.err, text) {
				t.Errorf("job %s: got exit code %d and\n%s%swant %d and %q", args, a.code, a.out, a.err, code, text)
			}
		}
	}

	gang := submit("name: gang\ngang: {gpus: 2, perNode: 1}", `[ $RANK = 0 ] || { printf 'Traceback (most recent call last):\n  File "a.py"\nKeyError: 7\n'; exit 1; }`)
	expect(1, []string{"failed on n0", "  KeyError: 7\n"}, "wait", gang)
	expect(0, []string{": KeyError: 7\n"}, "logs", gang)
	expect(0, []string{": KeyError: 7\n"}, "logs", "-f", gang)
	expect(3, []string{"has no node"}, "logs", "--node", "n99", gang)

	sweep := submit("name: sweep\ngang: {gpus: 1}\narray: {indices: 0-1}", `echo index $SLURM_ARRAY_TASK_ID; exit $((SLURM_ARRAY_TASK_ID * 5))`)
	expect(5, []string{"1 succeeded, 1 failed"}, "wait", "sweep")
	expect(0, []string{"succeeded"}, "wait", sweep+"_0")
	expect(0, []string{sweep + "_0: index 0\n" + sweep + "_1: index 1\n"}, "logs", sweep)

	long := submit("name: long\ngang: {gpus: 1}\narray: {indices: 0-2}", "exec sleep 1000")
	expect(0, []string{"3 of 3 jobs cancelled"}, "cancel", long)
	expect(4, []string{"3 cancelled"}, "cancel", "long")
}
