package state

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

const largeVariable = 100_000

func largeSpec(name string) workload.Spec {
	return workload.Spec{Name: name, Gang: workload.Gang{GPUs: 1},
		Run: workload.Run{Command: []string{"true"}, Env: map[string]string{"CONFIG": strings.Repeat("x", largeVariable), "NAME": name}}}
}

func arrayCommand(spec workload.Spec, tasks int) Command {
	spec.Group = &workload.Group{}
	c := &JobSubmitted{Spec: spec}
	for i := range tasks {
		c.Indices = append(c.Indices, int32(i))
	}
	return Command{Actor: "ann", Submit: c}
}

// environments counts the different maps in which the jobs keep their variables.
func environments(s *State) int {
	seen := map[uintptr]bool{}
	for _, j := range s.Jobs.Refs() {
		seen[reflect.ValueOf(j.Spec.Run.Env).Pointer()] = true
	}
	return len(seen)
}

func TestAnArrayKeepsItsDocumentOnce(t *testing.T) {
	const tasks = 30
	for version, copies := range map[int]int{Version11: tasks, Version12: 1} {
		c := newCluster(t)
		c.do(Command{Raise: &SchemaRaised{To: version}})
		c.register("n1", 1)
		submit := arrayCommand(largeSpec("sweep"), tasks)
		submit.Submit.Spec.Run.Env["SLURM_ARRAY_JOB_ID"] = "" // The first task keeps it, and the others get their own.
		first := c.do(submit).Job
		saved := save(t, c.s)
		if got := bytes.Count(saved, []byte(`"CONFIG"`)); got > copies+1 || got < copies {
			t.Errorf("version %d: the snapshot has the document %d times, want %d", version, got, copies)
		}
		loaded, err := Load(bytes.NewReader(saved))
		if err != nil || !bytes.Equal(save(t, loaded), saved) {
			t.Fatalf("version %d: the snapshot does not read back: %v", version, err)
		}
		for _, s := range []*State{c.s, loaded} {
			if got := environments(s); got != 2 {
				t.Errorf("version %d: the tasks have %d environments, want the first task's and one more", version, got)
			}
			for index, array := range map[int]string{0: "", 1: first.String(), tasks - 1: first.String()} {
				got, want := s.Jobs.At(first+workload.JobID(index)).WholeSpec(), slurm.Task(submit.Submit.Spec.Default(), index, array)
				if !reflect.DeepEqual(got, want) {
					t.Errorf("version %d: task %d is %.300s, want %.300s", version, index, fmt.Sprint(got), fmt.Sprint(want))
				}
			}
		}
	}
}

func TestASnapshotWithoutASharedDocumentIsRefused(t *testing.T) {
	for _, text := range []string{`{"jobs":{"2":{"id":2,"like":1}}}`, `{"jobs":{"2":{"id":2,"like":2}}}`, `{"jobs":{"1":{"id":1}`, `[]`} {
		if _, err := Load(strings.NewReader(text)); err == nil {
			t.Errorf("%s: got no error", text)
		}
	}
}

func TestAnUpdateOfAnArrayLogsOnlyWhatChanges(t *testing.T) {
	c := newest(t, "n1")
	first := c.do(arrayCommand(largeSpec("sweep"), 5)).Job
	for id := first; id < first+5; id++ {
		j := c.s.Jobs.At(id)
		want := j.WholeSpec()
		want.Value.Priority, want.Run.Env = workload.Low, maps.Clone(want.Run.Env)
		want.Run.Env["COMMENT"] = "later"
		delete(want.Run.Env, "NAME")
		change := JobChanged{Job: id, Spec: want}.Abridged(j)
		if got := len(asJSON(t, change)); got > 1000 {
			t.Errorf("the command has %d bytes, want at most 1000", got)
		}
		c.do(Command{Changed: &change})
		if got := c.s.Jobs.At(id).WholeSpec(); !reflect.DeepEqual(got, want) {
			t.Errorf("job %d is %.300s, want %.300s", id, fmt.Sprint(got), fmt.Sprint(want))
		}
	}
	if got := environments(c.s); got != 1 {
		t.Errorf("the tasks have %d environments, want 1", got)
	}
	other := JobChanged{Job: first, Spec: largeSpec("other")}
	other.Spec.Run.Command = []string{"false"}
	if other.Abridged(c.s.Jobs.At(first)).Delta != nil {
		t.Error("a change of the command keeps the old one")
	}
}

func TestDocumentsCountAgainstTheirTenant(t *testing.T) {
	const limit = 5 * largeVariable / 2
	c := newest(t, "n1")
	submit := func(spec workload.Spec, tasks int) Result {
		command := arrayCommand(spec, tasks)
		command.Submit.MaxDocuments = limit
		return c.try(command)
	}
	want := func(what string, r Result, refused bool) {
		t.Helper()
		if err := r.Err(); (err != nil) != refused || (refused && workload.KindOf(err) != workload.Exhausted) {
			t.Fatalf("%s: got %v, want it refused as exhausted: %t", what, err, refused)
		}
	}
	oldest := submit(largeSpec("oldest"), 1)
	want("the first document", oldest, false)
	sweep := submit(largeSpec("sweep"), 20)
	want("an array, which counts once", sweep, false)
	want("a third document", submit(largeSpec("third"), 1), true)
	foreign, small := largeSpec("foreign"), largeSpec("small")
	foreign.Tenant, small.Run.Env = "other", nil
	want("another tenant's document", submit(foreign, 1), false)
	want("a small document", submit(small, 1), false)
	small.After = slices.Repeat([]workload.After{{Job: sweep.Job.String(), On: workload.OnEnd}}, 20)
	want("dependencies of one job", submit(small, 1), false)
	want("dependencies of every task", submit(small, 100), true)

	change := &JobChanged{Job: sweep.Job, Spec: c.s.Jobs.At(sweep.Job).WholeSpec(), MaxDocuments: limit}
	change.Spec.Value.Priority = workload.Low
	want("an update that keeps the document", c.try(Command{Changed: change}), false)
	change.Over, change.Spec.Run = 1, largeSpec("own").Run
	want("an update that gives a task its own", c.try(Command{Changed: change}), true)

	c.do(Command{Cancel: &JobCancelled{Job: oldest.Job}})
	want("a document after another's job has ended", submit(largeSpec("third"), 1), false)
	if c.s.Jobs.Has(oldest.Job) || len(c.s.Finished) != 0 {
		t.Errorf("the ended job is still kept, among %v", c.s.Finished)
	}
}

// Servers estimate a tenant's documents between two counts. One that has just read a snapshot has no estimate,
// and must refuse and forget the same.
func TestASnapshotChangesNoVerdictOnDocuments(t *testing.T) {
	const limit = 4000
	rapid.Check(t, func(rt *rapid.T) {
		c := newest(t, "n1")
		for range 10 {
			twin, err := Load(bytes.NewReader(save(t, c.s)))
			if err != nil {
				rt.Fatal(err)
			}
			command := drawDocumentCommand(rt, c.s, limit)
			command.At, command.Wall = c.s.At, c.s.Wall
			got, want := twin.Apply(twin.Index+1, command), c.s.Apply(c.s.Index+1, command)
			if got.Error != want.Error || !bytes.Equal(save(t, twin), save(t, c.s)) {
				rt.Fatalf("after a snapshot the result is %+v and the jobs are %v, want %+v and %v and the same state", got, twin.JobIDs(), want, c.s.JobIDs())
			}
			for tenant, most := range c.s.documentsAtMost {
				var total int64
				for _, u := range c.s.documentsOf(tenant) {
					total += u.bytes
				}
				if total > most {
					rt.Fatalf("the documents of %s count %d bytes, want at most the estimate of %d", tenant, total, most)
				}
			}
		}
	})
}

func drawDocumentCommand(t *rapid.T, s *State, limit int64) Command {
	tenant := rapid.SampledFrom([]workload.TenantName{"red", "red", "blue"}).Draw(t, "tenant")
	value := strings.Repeat("x", rapid.SampledFrom([]int{0, 100, 1200}).Draw(t, "size"))
	env := map[string]string{rapid.SampledFrom([]string{"A", "SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_JOB_ID"}).Draw(t, "variable"): value}
	limit = rapid.SampledFrom([]int64{limit, limit, limit, 0}).Draw(t, "limit")
	id := rapid.IntRange(1, int(s.NextJob)).Draw(t, "job")
	j, known := s.Jobs.Get(workload.JobID(id))
	var after []workload.After
	if known && rapid.Bool().Draw(t, "waits") {
		after = []workload.After{{Job: strconv.Itoa(max(id-1, 1)), On: workload.OnEnd}}
	}
	if !known || rapid.Bool().Draw(t, "submits") {
		spec := largeSpec("sweep")
		spec.Tenant, spec.Run.Env, spec.After = tenant, env, after
		command := arrayCommand(spec, rapid.IntRange(0, 3).Draw(t, "tasks"))
		command.Submit.MaxDocuments = limit
		return command
	}
	if rapid.Bool().Draw(t, "cancels") {
		return Command{Cancel: &JobCancelled{Job: j.ID, Others: []workload.JobID{j.ID + 1, j.ID + 2}}}
	}
	spec := j.WholeSpec()
	spec.Tenant, spec.Run.Env, spec.After = tenant, PatchEnv(spec.Run.Env, env), after
	change := JobChanged{Job: j.ID, Over: j.Changes, Spec: spec, MaxDocuments: limit}.Abridged(j)
	return Command{Changed: &change}
}

func TestAnAbridgedChangeCarriesNewDependencies(t *testing.T) {
	j := Job{Spec: plainSpec()}
	spec := plainSpec()
	spec.After = []workload.After{{Job: "1"}}
	short := JobChanged{Spec: spec}.Abridged(j)
	expect.Equal(t, "the logged command line", short.Spec.Run.Command, nil)
	expect.Equal(t, "the whole spec", short.SpecFor(j), spec)
}

func TestAReplicaIsNoTaskOfAnArray(t *testing.T) {
	var j Job
	j.setSpec(workload.Spec{Replica: &workload.Replica{}}.WithTask(workload.Task{Index: "1"}))
	expect.Equal(t, "task", j.Task, workload.Task{})
}
