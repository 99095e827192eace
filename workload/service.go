package workload

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// ServiceSpec asks for identical jobs without end, whose number follows demand. Each of these jobs
// is a replica. A service either serves or lends.
type ServiceSpec struct {
	// Job is the template of the replicas. Its name and tenant are the service's.
	Job      Spec    `json:"job"`
	Replicas Scaling `json:"replicas"`
	Serve    *Serve  `json:"serve,omitempty"`
	Lend     *Lend   `json:"lend,omitempty"`
}

// Scaling says how the number of replicas follows demand.
type Scaling struct {
	Min int `json:"min"`
	Max int `json:"max"`
	// Each is the load that one replica should carry: requests, or the GPUs of a lent node.
	Each int64 `json:"each,omitempty"`
	// Linger is how long demand must stay low before a replica goes.
	Linger time.Duration `json:"linger,omitempty"`
	// MinReady is how long the first replica of a new revision must stay ready before the others are replaced.
	// StartTimeout is how long a replica may take to become ready. Both stay 0 for their defaults, which older servers
	// can read.
	MinReady     time.Duration `json:"min_ready,omitempty" since:"13"`
	StartTimeout time.Duration `json:"start_timeout,omitempty" since:"13"`
}

// Serve says how a node asks a replica's HTTP server for its state.
type Serve struct {
	Ready   string   `json:"ready,omitempty"`   // This path answers 200 while the replica takes requests.
	Metrics string   `json:"metrics,omitempty"` // This path answers in Prometheus' text format.
	Load    []string `json:"load"`              // These metrics add up to the running and waiting requests. Only autoscaling needs them.
	// Unlist is how long a proxy may still send requests to a replica that has left the list.
	Unlist time.Duration `json:"unlist,omitempty"`
	// Progress names the metrics that change while the replica works, and StallTimeout is how long it may hold requests
	// without such a change. Both stay empty for their defaults, which older servers can read.
	Progress     []string      `json:"progress,omitempty" since:"14"`
	StallTimeout time.Duration `json:"stall_timeout,omitempty" since:"14"`
	// Probe is the path of a small real request, or NoProbe. With a ProbeBody it is a POST. Key names the variable
	// that holds the replica's API key. All stay empty for the defaults of a known server.
	Probe     string `json:"probe,omitempty" since:"15"`
	ProbeBody string `json:"probe_body,omitempty" since:"15"`
	Key       string `json:"key,omitempty" since:"15"`
}

// HasLoad reports whether the service names metrics for its load.
func (s Serve) HasLoad() bool { return len(s.Load) > 0 }

// NoProbe turns Serve.Probe off.
const NoProbe = "none"

// Guest is another scheduler, to which a replica lends its node.
type Guest string

// These are the guests that Sluice knows.
const (
	GuestKubernetes Guest = "kubernetes"
	GuestSlurm      Guest = "slurm"
)

// Lend says to which guest the replicas lend their nodes.
type Lend struct {
	To Guest `json:"to"`
}

// Replica marks a job as one of a service's. No Job document can set it.
type Replica struct {
	Service  string `json:"service"`  // The service has this name, and the job's tenant.
	Revision int    `json:"revision"` // It counts the changes of the service that need new replicas.
	Serve    *Serve `json:"serve,omitempty"`
	Lend     *Lend  `json:"lend,omitempty"`
}

// ReplicaStatus is what a node knows of a running replica.
type ReplicaStatus struct {
	Port  int  `json:"port,omitempty"` // A serving replica listens here.
	Ready bool `json:"ready,omitempty"`
	// Load counts running and waiting requests, or the GPUs that the guest uses. It is negative if unknown.
	Load int64 `json:"load"`
	// Note says why the replica is not ready, or why its load is unknown.
	Note string `json:"note,omitempty"`
	// WorkStarted is when a guest's running work began, as a mean over its GPUs, by the real clock. It is 0 if unknown.
	WorkStarted Instant `json:"work_started,omitempty"`
	// Working says that a serving replica is not ready, but may still finish its requests.
	Working bool `json:"working,omitempty"`
	// Served says that a serving replica has been ready at some time. The leader may have missed that.
	Served bool `json:"served,omitempty"`
	// Unproven says that a serving replica has yet to show progress on its newest requests.
	Unproven bool `json:"unproven,omitempty"`
	// Unused says that a serving replica holds no request, and has progress metrics that have never changed.
	Unused bool `json:"unused,omitempty"`
	// Arrivals counts the checks at which a serving replica had taken a new request. It is a lower bound of its requests.
	Arrivals uint32 `json:"arrivals,omitempty"`
}

// These are the defaults and limits of a ServiceSpec.
const (
	DefaultLinger       = 10 * time.Minute
	DefaultMinReady     = time.Minute
	DefaultStartTimeout = 30 * time.Minute
	DefaultStallTimeout = 90 * time.Second
	DefaultReadyPath    = "/health"
	DefaultMetricsPath  = "/metrics"
	DefaultUnlist       = 3 * time.Second
	DefaultReplicaGrace = 2 * time.Minute

	MaxReplicas    = 1000
	MaxLoad        = 1_000_000 // It bounds the load of one replica.
	MaxLinger      = 24 * time.Hour
	MaxLoadMetrics = 8
	MaxProbeBody   = 4096 // It counts bytes.

	MinStallTimeout = 5 * time.Second // A node samples progress once a second.
)

// LendCommand is the process of a replica that lends its node. The agent completes it.
func LendCommand() []string { return []string{"sluice", "agent", "lend"} }

// Serving returns how a replica serves, or nil for any other job.
func (s Spec) Serving() *Serve {
	if s.Replica == nil {
		return nil
	}
	return s.Replica.Serve
}

// Lending returns to whom a replica lends, or nil for any other job.
func (s Spec) Lending() *Lend {
	if s.Replica == nil {
		return nil
	}
	return s.Replica.Lend
}

// ServiceID identifies a service as TENANT/NAME. Each tenant has its own names.
type ServiceID string

// ServiceOf returns the id of a tenant's service.
func ServiceOf(tenant TenantName, name string) ServiceID {
	return ServiceID(string(tenant) + "/" + name)
}

// ID returns the service's id.
func (s ServiceSpec) ID() ServiceID { return ServiceOf(s.Job.Default().Tenant, s.Job.Name) }

// Service returns the service of a replica, or "" for any other job.
func (s Spec) Service() ServiceID {
	if s.Replica == nil {
		return ""
	}
	return ServiceOf(s.Tenant, s.Replica.Service)
}

// Default returns the spec with every default filled in.
func (s ServiceSpec) Default() ServiceSpec {
	s.Job.Gang.PerNode = cmp.Or(s.Job.Gang.PerNode, s.Job.Gang.GPUs)
	s.Job.Checkpoint.Grace = cmp.Or(s.Job.Checkpoint.Grace, DefaultReplicaGrace)
	s.Replicas.Linger = cmp.Or(s.Replicas.Linger, DefaultLinger)
	if s.Serve != nil {
		serve := *s.Serve
		serve.Ready = cmp.Or(serve.Ready, DefaultReadyPath)
		serve.Metrics = cmp.Or(serve.Metrics, DefaultMetricsPath)
		serve.Unlist = cmp.Or(serve.Unlist, DefaultUnlist)
		s.Serve = &serve
	}
	if s.Lend != nil {
		s.Replicas.Each = cmp.Or(s.Replicas.Each, int64(s.Job.Gang.GPUs))
	}
	s.Job = s.Job.Default()
	return s
}

// ReplicaSpec returns the job that is one replica of the service.
func (s ServiceSpec) ReplicaSpec(revision int) Spec {
	s = s.Default()
	job := s.Job
	job.Replica = &Replica{Service: job.Name, Revision: revision, Serve: s.Serve, Lend: s.Lend}
	if s.Lend != nil {
		job.Run.Command = LendCommand()
	}
	return job
}

// Validate checks a spec on its own, without a cluster. It returns one Problem per fault.
func (s ServiceSpec) Validate() []Problem {
	var problems []Problem
	bad := func(path, format string, args ...any) {
		problems = append(problems, Problem{Path: path, Text: fmt.Sprintf(format, args...)})
	}
	for _, p := range s.ReplicaSpec(1).Validate() {
		if p.Path != "name" && p.Path != "tenant" {
			p.Path = "job." + p.Path
		}
		problems = append(problems, p)
	}
	s = s.Default()
	s.checkTemplate(bad)
	s.checkScaling(bad)
	switch {
	case s.Serve == nil && s.Lend == nil:
		bad("serve", "is missing: a Service needs serve or lend, as in serve: {ready: %s}", DefaultReadyPath)
	case s.Serve != nil && s.Lend != nil:
		bad("lend", "stands beside serve: a Service does one of the two")
	case s.Serve != nil:
		s.checkServe(bad)
	default:
		s.checkLend(bad)
	}
	return problems
}

// checkTemplate refuses the parts of a job that make no sense without an end.
func (s ServiceSpec) checkTemplate(bad func(path, format string, args ...any)) {
	job := s.Job
	if job.Gang.PerNode != job.Gang.GPUs {
		bad("job.gang.perNode", "differs from gang.gpus: a replica runs on one node")
	}
	for _, field := range []struct {
		path string
		set  bool
	}{
		{"gang.elastic", job.Gang.Elastic != nil},
		{"run.script", job.Run.Script != ""},
		{"checkpoint.every", job.Checkpoint.Every != 0},
		{"checkpoint.dir", job.Checkpoint.Dir != ""},
		{"checkpoint.from", job.Checkpoint.From != ""},
		{"value.deadline", job.Value.Deadline != 0},
		{"limits.time", job.Limits.Time != 0},
		{"limits.attempts", job.Limits.Attempts != DefaultAttempts},
		{"limits.preemptions", job.Limits.Preemptions != 0},
		{"limits.idle", job.Limits.Idle != 0},
	} {
		if field.set {
			bad("job."+field.path, "is not for a replica, which has a fixed size, no end and nothing to save: leave it out")
		}
	}
}

func (s ServiceSpec) checkScaling(bad func(path, format string, args ...any)) {
	r := s.Replicas
	switch {
	case r.Min < 0:
		bad("replicas.min", "must not be negative")
	case r.Max < r.Min:
		bad("replicas.max", "%d is below replicas.min %d", r.Max, r.Min)
	case r.Max > MaxReplicas:
		bad("replicas.max", "must be at most %d", MaxReplicas)
	}
	switch {
	case r.Each < 0 || r.Each > MaxLoad:
		bad("replicas.each", "must be between 1 and %d", MaxLoad)
	case r.Max > r.Min && s.Serve != nil && !s.Serve.HasLoad():
		bad("serve.load", "is missing, and autoscaling from %d to %d replicas needs it beside replicas.each: "+
			"name the metrics that count the running and waiting requests, or make replicas.min and replicas.max equal", r.Min, r.Max)
	case r.Each == 0 && r.Max > r.Min && s.Lend == nil:
		bad("replicas.each", "is missing: write how many requests one replica should carry at once")
	}
	if r.Linger < 0 || r.Linger > MaxLinger {
		bad("replicas.linger", "must be between 1 s and a day")
	}
	for _, key := range []struct {
		path string
		span time.Duration
	}{{"replicas.minReady", r.MinReady}, {"replicas.startTimeout", r.StartTimeout}} {
		switch {
		case key.span < 0 || key.span > MaxLinger:
			bad(key.path, "must be between 1 s and a day")
		case key.span != 0 && s.Lend != nil:
			bad(key.path, "is not for lend: a loan runs no program of its own")
		}
	}
}

var (
	urlPath    = regexp.MustCompile(`^/[!-~]*$`)
	metricName = regexp.MustCompile(`^[a-zA-Z_:][a-zA-Z0-9_:]*$`)
)

func (s ServiceSpec) checkServe(bad func(path, format string, args ...any)) {
	serve := s.Serve
	if s.Replicas.Min == 0 && s.Replicas.Max > 0 {
		bad("replicas.min", "must be at least 1: only a running replica sees requests")
	}
	paths := [][2]string{{"serve.ready", serve.Ready}, {"serve.metrics", serve.Metrics}}
	if serve.Probe != "" && serve.Probe != NoProbe {
		paths = append(paths, [2]string{"serve.probe", serve.Probe})
	} else if serve.ProbeBody != "" {
		bad("serve.probeBody", "needs a path in serve.probe")
	}
	if body := serve.ProbeBody; body != "" && (len(body) > MaxProbeBody || !json.Valid([]byte(body))) {
		bad("serve.probeBody", "must be JSON of at most %d bytes", MaxProbeBody)
	}
	if serve.Key != "" && !s.Job.Run.setsVariable(serve.Key) { // The text may be the key itself, so the error omits it.
		bad("serve.key", "is no variable of job.run.secrets or job.run.env: write the name of the variable that holds the key")
	}
	for _, p := range paths {
		if !urlPath.MatchString(p[1]) || strings.ContainsAny(p[1], "#%") {
			bad(p[0], "%q is not a path: begin it with /, and use no blank, # or %%", p[1])
		}
	}
	if len(serve.Load) > MaxLoadMetrics {
		bad("serve.load", "takes at most %d metrics", MaxLoadMetrics)
	}
	checkMetricNames("serve.load", serve.Load, bad)
	if len(serve.Progress) > MaxLoadMetrics {
		bad("serve.progress", "takes at most %d metrics", MaxLoadMetrics)
	}
	checkMetricNames("serve.progress", serve.Progress, bad)
	if t := serve.StallTimeout; t != 0 && (t < MinStallTimeout || t > MaxLinger) {
		bad("serve.stallTimeout", "must be between %s and a day", FormatSpan(MinStallTimeout))
	}
	if grace := s.Job.Checkpoint.Grace; serve.Unlist < 0 || serve.Unlist >= grace {
		bad("serve.unlist", "must be shorter than job.checkpoint.grace, which is %s", FormatSpan(grace))
	}
}

func (r Run) setsVariable(name string) bool {
	_, plain := r.Env[name]
	return plain || slices.ContainsFunc(r.Secrets, func(text string) bool {
		use, err := ParseSecretUse(text)
		return err == nil && use.Variable == name
	})
}

func checkMetricNames(path string, names []string, bad func(path, format string, args ...any)) {
	for i, name := range names[:min(len(names), MaxLoadMetrics)] {
		if !metricName.MatchString(name) {
			bad(fmt.Sprintf("%s[%d]", path, i), "%q is not the name of a metric: write it without labels", name)
		} else if slices.Contains(names[:i], name) {
			bad(fmt.Sprintf("%s[%d]", path, i), "names %s a second time", name)
		}
	}
}

func (s ServiceSpec) checkLend(bad func(path, format string, args ...any)) {
	if to := s.Lend.To; to != GuestKubernetes && to != GuestSlurm {
		bad("lend.to", "%q is not one of kubernetes, slurm", to)
	}
	if len(s.Job.Run.Command) > 0 {
		bad("job.run", "is not for lend: the guest decides what runs")
	}
	if s.Replicas.Each != int64(s.Job.Gang.GPUs) {
		bad("replicas.each", "is not for lend: a replica carries the GPUs of its node")
	}
}
