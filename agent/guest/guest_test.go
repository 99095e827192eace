package guest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// scripted is a tool that answers by a word of its arguments, and notes the calls that it has no answer for.
func scripted(answers map[string]string, calls *[]string) Tool {
	return func(_ context.Context, input string, args ...string) ([]byte, error) {
		line := strings.Join(args, " ")
		for word, answer := range answers { // No test has two words that match one call.
			if strings.Contains(line, word) {
				return []byte(answer), nil
			}
		}
		*calls = append(*calls, strings.TrimSpace(line+" "+input))
		return nil, nil
	}
}

func verdict(fits []workload.GuestRequest) string {
	if len(fits) == 0 {
		return "no"
	}
	return fmt.Sprintf("%dx%d", fits[0].Nodes, fits[0].GPUs)
}

const kubeNodeJSON = `{"metadata":{"name":"n1","labels":{"model":"h100","rank":"5"}},
"spec":{"taints":[{"key":"sluice/closed","effect":"NoSchedule"},{"key":"nvidia.com/gpu","value":"yes","effect":"NoSchedule"}]},
"status":{"allocatable":{"cpu":"7500m","memory":"64Gi","nvidia.com/gpu":"4"},"conditions":[{"type":"Ready","status":"True"}]}}`

func TestWhichPodsFit(t *testing.T) {
	const tolerant = `"tolerations":[{"key":"nvidia.com/gpu","operator":"Exists"}],`
	asks := func(requests string) string { return `[{"resources":{"requests":{` + requests + `}}}]` }
	one := `"containers":` + asks(`"nvidia.com/gpu":"1"`)
	affinity := func(terms string) string {
		return tolerant + `"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` + terms + `]}}},` + one
	}
	for name, c := range map[string]struct{ spec, want string }{
		"one GPU":                   {tolerant + one, "1x1"},
		"no GPU":                    {tolerant + `"containers":` + asks(`"cpu":"1"`), "no"},
		"no GPU, and no other node": {tolerant + `"containers":` + asks(`"cpu":"1"`) + `},"status":{"conditions":[{"type":"PodScheduled","status":"False"}]`, "1x0"},
		"a claim of a device":       {tolerant + `"resourceClaims":[{}]`, "1x1"},
		"too many GPUs":             {tolerant + `"containers":` + asks(`"nvidia.com/gpu":"5"`), "no"},
		"too much memory":           {tolerant + `"containers":` + asks(`"nvidia.com/gpu":"1","memory":"69G"`), "no"},
		"just enough":               {tolerant + `"containers":` + asks(`"nvidia.com/gpu":"4","memory":"68G","cpu":"7.5"`), "1x4"},
		"a missing resource":        {tolerant + `"containers":` + asks(`"nvidia.com/gpu":"1","rdma/hca":"1"`), "no"},
		"an init container":         {tolerant + `"initContainers":` + asks(`"nvidia.com/gpu":"3"`) + "," + one, "1x3"},
		"a sidecar":                 {tolerant + `"initContainers":[{"restartPolicy":"Always","resources":{"requests":{"nvidia.com/gpu":"1"}}}],` + one, "1x2"},
		"a gate":                    {tolerant + `"schedulingGates":[{"name":"quota"}],` + one, "no"},
		"no toleration":             {one, "no"},
		"another value":             {`"tolerations":[{"key":"nvidia.com/gpu","value":"no"}],` + one, "no"},
		"its model":                 {tolerant + `"nodeSelector":{"model":"h100"},` + one, "1x1"},
		"another model":             {tolerant + `"nodeSelector":{"model":"a100"},` + one, "no"},
		"either term":               {affinity(`{"matchExpressions":[{"key":"zone","operator":"Exists"}]},{"matchExpressions":[{"key":"rank","operator":"Gt","values":["4"]}]}`), "1x1"},
		"another name":              {affinity(`{"matchFields":[{"key":"metadata.name","operator":"NotIn","values":["n1"]}]}`), "no"},
	} {
		k := &kubernetes{name: "n1", kubectl: scripted(map[string]string{"/nodes/": kubeNodeJSON, "/pods?": `{"items":[{"spec":{` + c.spec + `}}]}`}, nil)}
		if q, err := k.Queue(t.Context(), 4); err != nil || verdict(q) != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, verdict(q), err, c.want)
		}
	}
}

func TestOpeningKeepsOtherTaints(t *testing.T) {
	var calls []string
	k := &kubernetes{name: "n1", kubectl: scripted(map[string]string{"/nodes/": kubeNodeJSON}, &calls)}
	for _, step := range []func(context.Context) error{k.Close, k.Open} {
		if err := step(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	const other = `{"key":"nvidia.com/gpu","value":"yes","effect":"NoSchedule"}`
	want := `patch node n1 --type=json --patch [{"op":"test","path":"/spec/taints","value":[{"key":"sluice/closed","effect":"NoSchedule"},` + other +
		`]},{"op":"add","path":"/spec/taints","value":[` + other + `]}]`
	if !slices.Equal(calls, []string{want}) {
		t.Errorf("got %q, want only %q", calls, want)
	}
}

// The host's own processes see a pod's volumes among their mounts, and must survive its fence.
func TestProcessesOfGPUPods(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"record":       `{"Data":{"PodDeviceEntries":[{"PodUID":"a-1","ResourceName":"nvidia.com/gpu"},{"PodUID":"c-3","ResourceName":"rdma/hca"}]}}`,
		"11/cgroup":    "0::/kubepods.slice/kubepods-poda_1.slice/cri.scope",
		"12/cgroup":    "0::/kubepods/podb-2/x",
		"13/mountinfo": "9 8 0:1 /var/lib/kubelet/pods/b-2/etc-hosts /etc/hosts rw - ext4",
		"14/cgroup":    "0::/kubepods/podc-3/x",
		"16/cgroup":    "0::/kubepods/podc-3/y",
		"15/mountinfo": "9 8 0:1 / /var/lib/kubelet/pods/a-1/volumes/token rw - tmpfs",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	k := &kubernetes{proc: dir, allocations: filepath.Join(dir, "record"), seen: map[string]time.Time{"b-2": time.Now()}}
	if got, want := k.Processes(t.Context(), nil), []int{11, 12, 13}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	// A pod that nobody has listed is found by its process on a GPU, and is remembered after that one's end.
	k.Processes(t.Context(), []int{16, 15})
	if got, want := k.Processes(t.Context(), nil), []int{11, 12, 13, 14, 16}; !slices.Equal(got, want) {
		t.Errorf("with an unlisted pod: got %v, want %v", got, want)
	}
}

func slurmNodeText(state, reason string) string {
	text := "NodeName=gpu07 CoresPerSocket=1\n   CPUTot=16\n   AvailableFeatures=ib,big\n   Gres=gpu:h100:4(S:0)\n   RealMemory=64000\n   State=" + state + " Weight=1\n   Partitions=gpu,long \n"
	if reason != "" {
		text += "   Reason=" + reason + " [root@2026-01-01T00:00:00]\n"
	}
	return text
}

// jobLine is a line of squeue for a pending job, with some columns replaced.
func jobLine(changes map[int]string) string {
	f := strings.Split("7_1|PENDING|Resources|gpu|1|1|1|0|1|1|N/A|N/A|N/A|N/A|||N/A|(null)|N/A|(null)", "|")
	for i, value := range changes {
		f[i] = value
	}
	return strings.Join(f, "\t") + "\t\n"
}

func TestWhichJobsFit(t *testing.T) {
	const reason, partition, nodes, tasks, cpus, memory, perNode, perJob, perTask, required, excluded = 2, 3, 4, 5, 6, 7, 10, 11, 12, 14, 15
	const eligible, dependency, features = 16, 17, 19
	type columns = map[int]string
	for name, c := range map[string]struct {
		job  columns
		want string
	}{
		"no GPU":            {columns{}, "1x0"},
		"another resource":  {columns{perNode: "gres:gpumem:2"}, "1x0"},
		"one GPU":           {columns{perNode: "gres:gpu"}, "1x1"},
		"two nodes":         {columns{perNode: "gres/gpu:2", nodes: "2-4"}, "2x2"},
		"eight in all":      {columns{perJob: "gres/gpu=8"}, "2x4"},
		"one for each task": {columns{perTask: "gres:gpu:1", tasks: "3"}, "1x3"},
		"too many":          {columns{perNode: "gres:gpu:8"}, "no"},
		"too many CPUs":     {columns{perNode: "gpu:1", cpus: "17"}, "no"},
		"too much memory":   {columns{perNode: "gpu:1", memory: "100G"}, "no"},
		"its model":         {columns{perNode: "gres:gpu:h100:2"}, "1x2"},
		"another model":     {columns{perNode: "gres:gpu:a100"}, "no"},
		"held":              {columns{perNode: "gpu:1", reason: "JobHeldUser"}, "no"},
		"begins later":      {columns{perNode: "gpu:1", eligible: "99999999999"}, "no"},
		"follows another":   {columns{perNode: "gpu:1", dependency: "afterok:3(unfulfilled)"}, "no"},
		"over its limit":    {columns{perNode: "gpu:1", reason: "QOSMaxGRESPerUser"}, "no"},
		"drained nodes":     {columns{perNode: "gpu:1", reason: "ReqNodeNotAvail, UnavailableNodes:gpu07"}, "1x1"},
		"two partitions":    {columns{perNode: "gpu:1", partition: "cpu,long"}, "1x1"},
		"another partition": {columns{perNode: "gpu:1", partition: "cpu"}, "no"},
		"named":             {columns{perNode: "gpu:1", required: "login,gpu[01,05-09]"}, "1x1"},
		"others named":      {columns{perNode: "gpu:1", required: "gpu[1-9],gpu"}, "no"},
		"excluded":          {columns{perNode: "gpu:1", excluded: "gpu07"}, "no"},
		"either feature":    {columns{perNode: "gpu:1", features: "eth|ib"}, "1x1"},
		"both features":     {columns{perNode: "gpu:1", features: "eth&ib"}, "no"},
	} {
		s := &slurm{name: "gpu07", scontrol: scripted(map[string]string{"show node": slurmNodeText("IDLE", ""), "show reservation": ""}, nil), squeue: scripted(map[string]string{"PENDING": jobLine(c.job)}, nil)}
		if q, err := s.Queue(t.Context(), 4); err != nil || verdict(q) != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, verdict(q), err, c.want)
		}
	}
}

func reservationLine(name, state string) string {
	return "ReservationName=" + name + " StartTime=1 Nodes=gpu07 Flags=MAINT,IGNORE_JOBS,SPEC_NODES Users=root State=" + state + "\n"
}

// Sluice changes only its own reservation, and the drain of an earlier release.
func TestAnAdministratorsDrainStays(t *testing.T) {
	const reserve = "create reservation ReservationName=sluice-gpu07 Nodes=gpu07 StartTime=now Duration=infinite Users=root Flags=MAINT,IGNORE_JOBS"
	const unreserve, resume = "delete ReservationName=sluice-gpu07", "update NodeName=gpu07 State=RESUME"
	own := reservationLine("sluice-gpu07", "ACTIVE")
	for _, c := range []struct{ state, reason, reservations, opens, closes string }{
		{"IDLE", "", "No reservations in the system\n", "", reserve},
		{"IDLE+MAINTENANCE", "", own, unreserve, ""},
		{"IDLE+DRAIN", "Epilog error", own, unreserve, ""},
		{"IDLE", "", reservationLine("sluice-gpu07", "INACTIVE"), unreserve, unreserve + ";" + reserve},
		{"IDLE+MAINTENANCE", "", reservationLine("repair", "ACTIVE"), "", reserve},
		{"IDLE+DRAIN", DrainReason, "", resume, reserve + ";" + resume},
		{"IDLE+DRAIN", "fan State=IDLE [broken]", "", "", reserve},
		{"DOWN", "new disk", "", "", reserve},
	} {
		var opens, closes []string
		answers := map[string]string{"show node": slurmNodeText(c.state, c.reason), "show reservation": c.reservations}
		_ = (&slurm{name: "gpu07", scontrol: scripted(answers, &opens)}).Open(t.Context()) // Only the calls matter.
		_ = (&slurm{name: "gpu07", scontrol: scripted(answers, &closes)}).Close(t.Context())
		if got, want := [2]string{strings.Join(opens, ";"), strings.Join(closes, ";")}, [2]string{c.opens, c.closes}; got != want {
			t.Errorf("%s (%s): got %q, want %q", c.state, c.reason, got, want)
		}
	}
}

// quietGuest is closed and empty.
type quietGuest struct{ Guest }

func (quietGuest) Processes(context.Context, []int) []int { return nil }

// A node whose daemon cannot be stopped stays held, also for the next agent and for one without a guest.
func TestAFailedFenceHoldsTheNode(t *testing.T) {
	host := Host{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler), GPUs: func() int { return 1 }, GPUProcesses: func(context.Context) []int { return nil }}
	lender := func(stop string) *Lender {
		l, err := NewLender(Config{Kind: workload.GuestSlurm, Guest: quietGuest{}, Stop: stop}, host)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	l := lender("false")
	if err := l.Begin(time.Second); err != nil {
		t.Fatal(err)
	}
	l.End(t.Context(), Overdue)
	if s := l.Status(); s.Foreign == "" || s.Fault == nil {
		t.Errorf("got %+v, want a held node and a fault", s)
	}
	if err := CheckReturned(host.Dir); workload.KindOf(err) != workload.Conflict {
		t.Errorf("an agent without a guest: got %v, want a Conflict", err)
	}
	l = lender("true")
	if l.Claim() == "" {
		t.Error("the next agent: got a free node, want it held")
	}
	l.End(t.Context(), Interrupted)
	var got loan
	if err := shim.ReadJSON(host.Dir, loanFile, &got); err != nil || got.Lent || !got.Fenced || l.Claim() != "" {
		t.Errorf("after a fence that works: got %+v, %v, want a fenced guest and a free node", got, err)
	}
	host.Boot = "next"
	if lender("true").Claim() == "" {
		t.Error("after a reboot, which starts the daemon: got a free node, want it held")
	}
}

// No answer of a guest may crash the agent, or ask for more than the node has.
func FuzzAnswers(f *testing.F) {
	f.Add(slurmNodeText("IDLE", "x"), jobLine(map[int]string{10: "gpu:h100:2", 14: "gpu[1-9]"}))
	f.Add(slurmNodeText("IDLE", ""), jobLine(map[int]string{0: "7_[1,3-9:2%3]"}))
	f.Add(kubeNodeJSON, `{"items":[{"spec":{"containers":[{"resources":{"requests":{"nvidia.com/gpu":"1e9"}}}]}}]}`)
	f.Fuzz(func(t *testing.T, node, work string) {
		guests := []Guest{&slurm{name: "gpu07", scontrol: scripted(map[string]string{"": node}, nil), squeue: scripted(map[string]string{"": work}, nil)}}
		if json.Valid([]byte(node)) {
			guests = append(guests, &kubernetes{seen: map[string]time.Time{}, kubectl: scripted(map[string]string{"/nodes/": node, "/pods?": work}, nil)})
		}
		for _, g := range guests {
			_, _ = g.Inspect(t.Context()) // It may fail, but not panic.
			q, _ := g.Queue(t.Context(), 4)
			for _, r := range q {
				if r.GPUs < 0 || r.GPUs > 4 || r.Nodes < 1 {
					t.Errorf("got the request %+v, want 0 to 4 GPUs on at least one node", r)
				}
			}
		}
	})
}
