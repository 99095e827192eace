package guest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// jobFormat names squeue's columns. A tab ends each, and no width cuts it. The features come last,
// because they are a user's text.
const jobFormat = "JobArrayID:\t,State:\t,Reason:\t,Partition:\t,NumNodes:\t,NumTasks:\t,MinCpus:\t,MinMemory:\t,BatchFlag:\t,Requeue:\t," +
	"tres-per-node:\t,tres-per-job:\t,tres-per-task:\t,tres-per-socket:\t,ReqNodes:\t,ExcNodes:\t,EligibleTime:\t,Dependency:\t,StartTime:\t,Feature:\t"

const jobColumns = 20

// slurmJob is one line of squeue.
type slurmJob struct {
	id, state, reason            string
	partitions                   []string
	nodes, tasks, cpus, memoryMB int
	requeue                      bool
	perNode, perJob, perTask     gres
	required, excluded, features string
	dependency                   string
	eligible                     int64 // The job may start from this Unix time on.
	started                      int64
}

// gres is a request for GPUs. Its model may be empty.
type gres struct {
	model string
	count int
}

// jobID matches 7, 7_1, 7+1 and the waiting tasks of an array, as in 7_[1,5-49:2%4].
var jobID = regexp.MustCompile(`^([0-9][0-9_+]*)(?:\[([0-9,:.-]*)(?:%([0-9]+))?\]?)?$`)

// startableTasks returns the ids of an array's first tasks, as many as may run at once. Any other job has its own id.
func startableTasks(id string) (ids []string) {
	m := jobID.FindStringSubmatch(id)
	if m[2] == "" {
		return []string{id}
	}
	limit := min(cmp.Or(number(m[3]), workload.MaxGuestRequests), workload.MaxGuestRequests)
	for span := range strings.SplitSeq(m[2], ",") {
		span, step, _ := strings.Cut(span, ":")
		from, to, _ := strings.Cut(span, "-")
		for task := number(from); task <= max(number(from), number(to)) && len(ids) < limit; task += max(number(step), 1) {
			ids = append(ids, m[1]+strconv.Itoa(task))
		}
	}
	return ids
}

func parseJobs(text string) ([]slurmJob, error) {
	var jobs []slurmJob
	for line := range strings.Lines(text) {
		f := strings.SplitN(strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\t"), "\t", jobColumns)
		if len(f) != jobColumns || !jobID.MatchString(f[0]) {
			return nil, fmt.Errorf("squeue printed a line that is not a job: %q", workload.OneLine(line, 100))
		}
		for i, value := range f {
			if value == "(null)" || value == "N/A" {
				f[i] = ""
			}
		}
		j := slurmJob{
			id: f[0], state: f[1], reason: f[2], partitions: strings.Split(f[3], ","),
			nodes: max(number(f[4]), 1), tasks: max(number(f[5]), 1), cpus: number(f[6]), memoryMB: megabytes(f[7]),
			requeue: number(f[8]) > 0 && number(f[9]) > 0,
			perNode: parseGres(f[10]), perJob: parseGres(f[11]), perTask: parseGres(f[12]),
			required: f[14], excluded: f[15], dependency: f[17], features: f[19],
		}
		j.eligible, _ = strconv.ParseInt(f[16], 10, 64) // A job without that time has zero.
		j.started, _ = strconv.ParseInt(f[18], 10, 64)
		if j.perNode.count == 0 {
			j.perNode = parseGres(f[13]) // A node has at least one socket.
		}
		jobs = append(jobs, j)
	}
	return jobs, nil
}

func megabytes(text string) int {
	switch {
	case strings.HasSuffix(text, "T"):
		return number(text) << 20
	case strings.HasSuffix(text, "G"):
		return number(text) << 10
	}
	return number(text)
}

// gresForm matches gpu, gres:gpu:2, gres/gpu:a100:2 and gres/gpu=2, as Slurm's versions write them.
var gresForm = regexp.MustCompile(`^(?:gres[:/])?gpu(?::([^:=]+?))??(?:[:=]([0-9]+))?$`)

func parseGres(text string) gres {
	var sum gres
	for part := range strings.SplitSeq(text, ",") {
		m := gresForm.FindStringSubmatch(part)
		if m == nil {
			continue
		}
		sum.model = m[1]
		if m[2] == "" {
			sum.count++
		} else {
			sum.count += number(m[2])
		}
	}
	return sum
}

func (j slurmJob) totalGPUs() int { return max(j.perJob.count, j.perTask.count*j.tasks) }

func (j slurmJob) gpusPerNode() int {
	return max(j.perNode.count, j.perTask.count, (j.totalGPUs()+j.nodes-1)/j.nodes)
}

// request spreads a job over nodes that have so many GPUs.
func (j slurmJob) request(gpus int) workload.GuestRequest {
	j.nodes = max(j.nodes, (j.totalGPUs()+gpus-1)/gpus)
	return workload.GuestRequest{ID: j.id, GPUs: j.gpusPerNode(), Nodes: j.nodes}
}

// clockSlack is how many seconds the clock of slurmctld may be ahead.
const clockSlack = 5

// waitsForNodes reports whether another node could start the job. Holds and limits have other reasons.
// A new job first blames the closed nodes, even if it has a dependency or a begin time.
func (j slurmJob) waitsForNodes() bool {
	if j.dependency != "" || j.eligible > time.Now().Unix()+clockSlack {
		return false
	}
	reasons := []string{"None", "Resources", "Priority", "NodeDown", "ReqNodeNotAvail", "Nodes required for job are DOWN"}
	return slices.ContainsFunc(reasons, func(r string) bool { return strings.HasPrefix(j.reason, r) })
}

// holds reports whether the empty node is large enough for a job.
func (n *slurmNode) holds(j slurmJob) bool { return j.cpus <= n.cpus && j.memoryMB <= n.memoryMB }

// admits reports whether a job may run on the node.
func (n *slurmNode) admits(j slurmJob, name string) bool {
	for _, g := range []gres{j.perNode, j.perJob, j.perTask} {
		if g.model != "" && !strings.Contains(n.gres, "gpu:"+g.model+":") {
			return false
		}
	}
	if ListsHost(j.excluded, name) || (j.required != "" && !ListsHost(j.required, name)) {
		return false
	}
	return n.hasFeatures(j.features) && slices.ContainsFunc(j.partitions, func(p string) bool { return slices.Contains(n.partitions, p) })
}

// hasFeatures checks a constraint of the form a&b, a,b or a|b. For a more involved one, a single match is enough.
func (n *slurmNode) hasFeatures(constraint string) bool {
	names := strings.FieldsFunc(constraint, func(r rune) bool { return strings.ContainsRune("&,|[]()*", r) })
	has := func(name string) bool { return slices.Contains(n.features, name) }
	if strings.ContainsAny(constraint, "|[(*") {
		return slices.ContainsFunc(names, has)
	}
	return !slices.ContainsFunc(names, func(name string) bool { return !has(name) })
}

var hostPattern = regexp.MustCompile(`([^,\[]*)(?:\[([^\]]*)\]([^,]*))?`)

// ListsHost reports whether a list such as gpu[01-04,07],login has a name.
func ListsHost(list, name string) bool {
	for _, m := range hostPattern.FindAllStringSubmatch(list, -1) {
		digits, begins := strings.CutPrefix(name, m[1])
		digits, ends := strings.CutSuffix(digits, m[3])
		if !begins || !ends {
			continue
		}
		for span := range strings.SplitSeq(m[2], ",") {
			from, to, isRange := strings.Cut(span, "-")
			inRange := isRange && number(from) <= number(digits) && number(digits) <= number(to)
			if digits == from || (inRange && digits == fmt.Sprintf("%0*d", len(from), number(digits))) {
				return true
			}
		}
	}
	return false
}
