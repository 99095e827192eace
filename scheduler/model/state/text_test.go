package state

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestTextIsWhatWasWritten(t *testing.T) {
	for _, s := range []string{"", "\n", "a", "a\n", "kind: Job\r\n\n  <é>\x01", "a\n\n\nb"} {
		got := TextOf(s)
		data, err := json.Marshal(got)
		plain, _ := json.Marshal(s)
		var back Text
		if err != nil || string(data) != string(plain) || json.Unmarshal(data, &back) != nil || got.String() != s || back.String() != s || got.IsZero() != (s == "") {
			t.Errorf("%q: %q, %s, %q, %v", s, got, data, back, err)
		}
	}
}

// Jobs of one script share their common text, so each job in a long queue costs a fraction of a
// document.
func TestJobsOfOneScriptShareIt(t *testing.T) {
	s := New()
	s.Apply(1, Command{Node: &NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i", Devices: []workload.Device{
		{ID: workload.NewDeviceID("n1", 0), UUID: "u", Kind: workload.GPU, Model: "g1", Memory: 24 << 30, Driver: "sim", Sim: true, Health: workload.Healthy}}}})
	const jobs, size = 1000, 30_000
	live := func() uint64 {
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := live()
	for i := range jobs {
		env := map[string]string{"SLURM_ARRAY_TASK_ID": fmt.Sprint(i)}
		for v := range 10 {
			env[fmt.Sprint("VAR_", v)] = strings.Repeat("x", size/30)
		}
		script := strings.Repeat("echo a line of the script\n", size/3/26)
		yaml := fmt.Sprintf("kind: Job\nname: j-%d\n%s", i, strings.Repeat("# a line of the document\n", size/3/25))
		r := s.Apply(s.Index+1, Command{Submit: &JobSubmitted{YAML: yaml, Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1},
			Run: workload.Run{Command: []string{"true"}, Env: env, Script: script}}}})
		if err := r.Err(); err != nil {
			t.Fatal(err)
		}
	}
	if each := (live() - before) / jobs; each > size/3 {
		t.Errorf("a job keeps %d bytes alive, of %d in which it differs from the others by ten", each, size)
	}
	runtime.KeepAlive(s)
}
