package batch

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// rank is what an MPI library does at its start, in the words of the protocol.
const rank = `ask() { echo "$1" >&3; read -r answer <&3; }
ask "cmd=init pmi_version=1 pmi_subversion=1"
ask "cmd=get_my_kvsname"; name=${answer##*=}
ask "cmd=put kvsname=$name key=P$PMI_RANK-card value=host$PMI_RANK=$SLURMD_NODENAME#"
ask "cmd=barrier_in"
other=$((PMI_SIZE - 1 - PMI_RANK))
ask "cmd=get kvsname=$name key=P$other-card"; echo "$PMI_RANK of $PMI_SIZE in $name finds ${answer#*value=}"
ask "cmd=get kvsname=$name key=none"; echo "$answer"
`

// rank2 is the same in version 2.
const rank2 = `echo "cmd=init pmi_version=2 pmi_subversion=0" >&3; read -r answer <&3
ask() { printf '%-6d%s' ${#1} "$1" >&3; read -r -N 6 n <&3; read -r -N $((n)) answer <&3; }
field() { local v=${answer#*;$1=}; echo "${v%%;*}"; }
ask "cmd=fullinit;pmijobid=$PMI_JOBID;pmirank=$PMI_RANK;threaded=FALSE;"; me=$(field rank) size=$(field size)
ask "cmd=kvs-put;key=card$me;value=$SLURMD_NODENAME;;$me;"
ask "cmd=kvs-fence;"
ask "cmd=kvs-get;jobid=;srcid=-1;key=card$((size - 1 - me));"; v=${answer#*value=}; echo "$me of $size finds ${v%;}"
ask "cmd=finalize;"
`

// tryRanks has a job of two nodes run one MPI program, whose ranks meet, and one that
// loses a rank.
func tryRanks(t *testing.T, env func(string) string) {
	t.Helper()
	runRank := func(script string) (int, string) {
		var out, tell bytes.Buffer
		step := Launch{Argv: []string{"bash", "-c", script}, Env: []string{"PATH=" + os.Getenv("PATH")}, Dir: "/", MPI: true, Tasks: 2}
		code, err := Step(env, step, false, streams(&out, &out), &tell, nil)
		if err != nil {
			t.Error(err)
		}
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		slices.Sort(lines)
		return code, strings.Join(slices.Compact(lines), "|")
	}
	run := func(end string) (int, string) { return runRank(rank + end) }
	const want = "0 of 2 in 7.1 finds host1=n2#|1 of 2 in 7.1 finds host0=n1#|cmd=get_result rc=1 msg=key_not_found"
	if code, said := run(`ask "cmd=finalize"`); code != 0 || said != want {
		t.Errorf("exit code %d, %s", code, said)
	}
	if code, said := runRank(rank2); code != 0 || said != "0 of 2 finds n2;;1|1 of 2 finds n1;;0" {
		t.Errorf("version 2: exit code %d, %s", code, said)
	}
	began := time.Now()
	if code, _ := run(`[ $PMI_RANK = 0 ] && exit 0; ask "cmd=barrier_in"`); code != 143 || time.Since(began) > soon {
		t.Errorf("a rank that waits for one that is gone ends with %d after %s", code, time.Since(began))
	}
}

func TestPMIMapping(t *testing.T) {
	for want, nodes := range map[string][]int{"(vector,(0,1,4))": {0, 0, 0, 0}, "(vector,(0,2,2))": {0, 0, 1, 1}, "(vector,(0,1,3),(1,2,2))": {0, 0, 0, 1, 1, 2, 2},
		"(vector,(0,2,1),(0,2,1))": {0, 1, 0, 1}, "(vector,(2,1,1),(0,1,2))": {2, 0, 0}} {
		if got := pmiMapping(nodes); got != want {
			t.Errorf("%v: %s, want %s", nodes, got, want)
		}
	}
}

func FuzzParsePMI(f *testing.F) {
	f.Add("cmd=put kvsname=7.0 key=a value=b=c d")
	f.Add(" =  cmd")
	f.Fuzz(func(t *testing.T, line string) {
		if command, fields := parsePMI(line); command != fields["cmd"] || len(fields) > len(line) {
			t.Errorf("%q: %q %q", line, command, fields)
		}
	})
}

func FuzzPMI2ReadsBack(f *testing.F) {
	f.Add("a;b=c;;")
	f.Add("    -1")
	f.Fuzz(func(t *testing.T, value string) {
		_, _ = readPMI2(strings.NewReader(value)) // it may refuse, and must not panic
		var wire bytes.Buffer
		writePMI2(&wire, "cmd", "kvs-put", "value", value)
		if fields, err := readPMI2(&wire); len(value) <= pmiValueLength && (err != nil || fields["value"] != value) {
			t.Errorf("%q reads back as %q, %v", value, fields, err)
		}
	})
}
