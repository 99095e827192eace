package config

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// jobDoc is a job as written. It mirrors workload.Spec, which has no need to
// know how it is written.
type jobDoc struct {
	Name       string           `doc:"name,name,required,its name; commands take it as well as the number"`
	Tenant     string           `doc:"tenant,name,=default,the Tenant whose devices and money it uses"`
	Gang       jobGang          `doc:"gang,,required,the devices that it needs, all at once or not at all"`
	Run        jobRun           `doc:"run,,required,the process that is started on each node"`
	Checkpoint *jobCheckpoint   `doc:"checkpoint,,none,how it saves itself when it has to stop"`
	Value      *jobValue        `doc:"value,,none,its bid and deadline"`
	Limits     *jobLimits       `doc:"limits,,none,how long it may run, and how often it may be stopped"`
	After      []jobAfter       `doc:"after,,none,jobs that have to end first"`
	Unmet      string           `doc:"unmet,enum:cancel|wait,it is cancelled,its fate if the conditions in after can no longer come true"`
	Group      *jobGroup        `doc:"group,,none,jobs of which only so many run at once, as the indices of an array"`
	Array      *jobArray        `doc:"array,,none,many jobs that differ in an index alone"`
	NotBefore  workload.Instant `doc:"notBefore,instant,at once,when it may start"`
	Reserve    bool             `doc:"reserve,bool,=false,its GPUs are reserved from notBefore on, for limits.time; the submission is refused where that cannot be promised"`
}

type jobArray struct {
	Indices  []string `doc:"indices,text,required,one job for each, as 0-99, 0-99:2 or [1, 5, 9]; it finds its own in SLURM_ARRAY_TASK_ID"`
	Parallel int      `doc:"parallel,int,all,how many of them run at once"`
}

type jobGroup struct {
	First    string `doc:"first,word,this job,number of the group's first job"`
	Parallel int    `doc:"parallel,int,all,how many of them run at once"`
}

type jobGang struct {
	GPUs    int         `doc:"gpus,int,required,how many devices"`
	PerNode int         `doc:"perNode,int,any spread,exactly so many on each node"`
	Models  []string    `doc:"models,model,any GPU,the models that will do"`
	Memory  int64       `doc:"memory,bytes,any,the least memory of a device"`
	Part    string      `doc:"part,text,a whole GPU,the least part of one GPU that will do, as a percentage or an amount of memory"`
	Site    string      `doc:"site,name,any,the site where it has to run"`
	Elastic *jobElastic `doc:"elastic,,exactly gpus,the widths at which it may run instead; a change comes with the next start"`
}

type jobElastic struct {
	Min  int `doc:"min,int,required,the narrowest"`
	Max  int `doc:"max,int,required,the widest"`
	Step int `doc:"step,int,=1,the difference between widths"`
}

type jobRun struct {
	Command   []string           `doc:"command,command,required,the program and its arguments, one by one"`
	Image     string             `doc:"image,word,the node itself,the container image; sluice job submit puts the digest of a tag here"`
	Mounts    []string           `doc:"mounts,word,none,paths of the node that the container sees: /data, /data:/set or /data:/set:ro"`
	Isolation workload.Profile   `doc:"isolation,enum:open|sealed|strict|training,the tenant's,how far it is set apart, if more than its tenant says"`
	Workdir   string             `doc:"workdir,path,one of its own,the directory that it starts in"`
	Env       map[string]string  `doc:"env,command,none,environment variables of the process"`
	User      string             `doc:"user,word,the tenant's own account,its account, by a name that its Tenant lists"`
	CPUs      workload.HostShare `doc:"cpus,processors,no limit,processors that it may use on each node"`
	Memory    workload.HostShare `doc:"memory,hostMemory,no limit,memory that it may use on each node; beyond it the job is ended"`
	Script    string             `doc:"script,command,none,text of a batch script, which the command finds in SLUICE_SCRIPT"`

	Secrets     []string `doc:"secrets,word,none,secrets (sluice secret set) that its processes find in variables: hf-token in HF_TOKEN, or in one that is named, as in WANDB_API_KEY=wandb"`
	SecretFiles []string `doc:"secretFiles,name,none,secrets that its processes find as files of these names, in the directory that SLUICE_SECRETS names"`
}

type jobCheckpoint struct {
	Signal string        `doc:"signal,word,=SIGTERM,the signal that asks it to save and exit"`
	Grace  time.Duration `doc:"grace,span,=30s,the time that it gets for that, at most Cluster.maxGrace; longer where its saves were measured to be slow"`
	Every  time.Duration `doc:"every,span,not known,how often it saves by itself; Sluice estimates the loss of a stop from this"`
	Dir    string        `doc:"dir,nodePath,none,where it saves; {job} stands for its number, and a relative path lies in the node's own data"`
}

type jobValue struct {
	Bid      Amount           `doc:"bid,per:GPU-h,the tenant's transferPrice,its price for an hour of one GPU of the reference model"`
	Deadline workload.Instant `doc:"deadline,instant,none,when it has to be done: the job counts more as that draws near; limits.time gives how long it needs; with time to spare the job may wait for cheaper hours, unless its priority is high"`
	Priority string           `doc:"priority,enum:low|normal|high,=normal,its weight beside other jobs: high counts twice, low half"`
	Flex     workload.PPM     `doc:"flex,share,=0%,by how much it may be slowed while power is short: it makes room before jobs that say nothing"`
}

type jobLimits struct {
	Time        time.Duration `doc:"time,span,no limit,how long it may run, all its starts together; a batch script each time"`
	Attempts    int           `doc:"attempts,int,=3,after how many failures it is given up"`
	Preemptions int           `doc:"preemptions,int,no limit,how often it may have to give way; 0: no limit"`
	Protected   time.Duration `doc:"protected,span,=0s,how long it runs undisturbed after each start"`
	Lease       time.Duration `doc:"lease,span,=15m,how long it goes on while its nodes hear no server"`
	Idle        time.Duration `doc:"idle,span,no limit,how long all its GPUs may do nothing; it is warned after three quarters of that"`
	OnIdle      string        `doc:"onIdle,enum:end|hold,it is cancelled,its fate when idle: with hold it saves, leaves its devices and waits for sluice job release"`
}

type jobAfter struct {
	Job string `doc:"job,word,required,name or number of the other job"`
	On  string `doc:"on,enum:success|end|failure|start,=success,the required outcome of the other job; end means any end"`

	Delay time.Duration `doc:"delay,span,=0s,how long after the start of the other"`
	Whole bool          `doc:"whole,bool,=false,the other stands for all jobs of the group that it is the first of"`
	Way   int           `doc:"way,int,=0,the number of this alternative: the job starts once all conditions with the same number are met"`
}

// notBuilt names what a job may be asked for one day and is refused until
// then: a request must never be accepted and ignored.
var notBuilt = map[string]string{
	"gang.island": "the choice of an island is not built yet: name models or perNode instead",
}

// ParseJob reads a file with exactly one Job and returns its spec as written,
// without defaults. The currency of its bid is kept in Value.Currency for the
// server to compare with its own. The error is an *Errors.
func ParseJob(file string, data []byte) (workload.Spec, error) {
	spec, _, err := ParseJobs(file, data)
	return spec, err
}

// ParseJobs is ParseJob that also tells of the array that the document asks for, nil where it
// asks for one job. The spec is what slurm.Task makes the array's jobs from.
func ParseJobs(file string, data []byte) (workload.Spec, *slurm.Array, error) {
	r, nodes, err := open(file, data)
	if err != nil {
		return workload.Spec{}, nil, err
	}
	switch {
	case len(nodes) == 0:
		r.fault(place{1, 1}, "", "contains no document")
	case len(nodes) > 1:
		r.fault(startOf(nodes[1]), "", "is the second document: a job file holds one Job")
	}
	if len(nodes) == 0 {
		return workload.Spec{}, nil, r.err()
	}
	spec, array := r.job(nodes[0])
	if err := r.err(); err != nil {
		return workload.Spec{}, nil, err
	}
	return spec, array, nil
}

// PinImage returns a job's document with the digest behind the tag of its
// run.image that pin finds; a document that names none, or a digest, or that
// ParseJob would refuse for another reason, comes back as it is.
func PinImage(file string, data []byte, pin func(image string) (string, error)) ([]byte, error) {
	r, nodes, err := open(file, data)
	if err != nil || len(nodes) != 1 {
		return data, nil
	}
	spec, _ := r.job(nodes[0])
	image := spec.Run.Image
	if image == "" || strings.Contains(image, "@") {
		return data, nil
	}
	pinned, err := pin(image)
	if err != nil {
		return nil, err
	}
	at := r.placeOf("run.image")
	line := []rune(r.lines[at.line-1])
	from := min(at.column-1, len(line))
	key, value, _ := strings.Cut(string(line[from:]), ":")
	before, after, found := strings.Cut(value, image)
	if !found { // it stands on a line of its own
		return data, nil
	}
	r.lines[at.line-1] = string(line[:from]) + key + ":" + before + pinned + after
	return []byte(strings.Join(r.lines, "\n")), nil
}

func (r *reader) job(n ast.Node) (workload.Spec, *slurm.Array) {
	r.begin(n)
	all, ok := r.entries("", n)
	if !ok {
		return workload.Spec{}, nil
	}
	kind, at, ok := r.kind(all, `begin it with "kind: Job"`)
	if !ok {
		return workload.Spec{}, nil
	}
	if kind != KindJob {
		e := r.fault(at, "", "is a %s, not a Job", kind)
		if slices.Contains(Kinds, kind) {
			e.Text += ": apply policy with sluice policy apply -f"
		} else {
			e.Suggestion = workload.Nearest(string(kind), []string{string(KindJob)})
		}
		return workload.Spec{}, nil
	}
	all = slices.DeleteFunc(all, func(e entry) bool { return e.key == "kind" })
	r.notBuilt = notBuilt
	var doc jobDoc
	r.fields("", reflect.ValueOf(&doc).Elem(), all, r.first, "kind")
	spec := doc.spec()
	if text := doc.Gang.Part; text != "" {
		var err error
		if spec.Gang.Part, err = workload.ParsePartWish(text); err != nil {
			r.consequence("gang.part", "%v", err)
		}
	}
	array := r.array(doc, &spec)
	for _, p := range spec.Validate() {
		r.consequence(p.Path, "%s", p.Text)
	}
	return spec, array
}

// array reads the indices that a job is submitted for, and enters in its spec what all of them
// have in common.
func (r *reader) array(doc jobDoc, spec *workload.Spec) *slurm.Array {
	d := doc.Array
	if d == nil || len(d.Indices) == 0 { // which has been told
		return nil
	}
	indices := strings.ReplaceAll(strings.Join(d.Indices, ","), ", ", ",")
	_, limit, limited := strings.Cut(indices, "%")
	if !limited && d.Parallel > 0 {
		indices += "%" + strconv.Itoa(d.Parallel)
	}
	a, err := slurm.ParseArray(indices)
	switch {
	case err != nil:
		r.consequence("array.indices", "%v", err)
		return nil
	case limited:
		r.consequence("array.indices", "%q names how many run at once: write array.parallel: %s", indices, limit)
	case doc.Group != nil:
		r.consequence("group", "is not for an array, whose jobs are a group of their own: write array.parallel")
	}
	env := a.Vars()
	maps.Copy(env, spec.Run.Env)
	spec.Run.Env, spec.Group = env, &workload.Group{Parallel: a.Parallel}
	return a
}

func (d jobDoc) spec() workload.Spec {
	s := workload.Spec{Name: d.Name, Tenant: workload.TenantName(d.Tenant), NotBefore: d.NotBefore, Reserve: d.Reserve}
	s.Gang = workload.Gang{GPUs: d.Gang.GPUs, PerNode: d.Gang.PerNode, Memory: d.Gang.Memory, Site: workload.SiteName(d.Gang.Site)}
	for _, m := range d.Gang.Models {
		s.Gang.Models = append(s.Gang.Models, workload.ModelName(m))
	}
	if e := d.Gang.Elastic; e != nil {
		s.Gang.Elastic = &workload.Elastic{Min: e.Min, Max: e.Max, Step: max(e.Step, 1)}
	}
	s.Run = workload.Run{Command: d.Run.Command, Image: d.Run.Image, Mounts: d.Run.Mounts, Isolation: d.Run.Isolation, Workdir: d.Run.Workdir, Env: d.Run.Env, User: d.Run.User, CPUs: d.Run.CPUs, Memory: d.Run.Memory, Script: d.Run.Script,
		Secrets: d.Run.Secrets, SecretFiles: d.Run.SecretFiles}
	if c := d.Checkpoint; c != nil {
		s.Checkpoint = workload.Checkpoint{Signal: c.Signal, Grace: c.Grace, Every: c.Every, Dir: c.Dir}
	}
	if v := d.Value; v != nil {
		s.Value = workload.Value{Bid: workload.Rate(v.Bid.Micro), Currency: v.Bid.Currency, Deadline: v.Deadline, Priority: workload.Priority(v.Priority), Flex: v.Flex}
	}
	if l := d.Limits; l != nil {
		s.Limits = workload.Limits{Time: l.Time, Attempts: l.Attempts, Preemptions: l.Preemptions, Protected: l.Protected, Lease: l.Lease, Idle: l.Idle, OnIdle: l.OnIdle}
	}
	for _, a := range d.After {
		on := a.On
		if on == "" {
			on = workload.OnSuccess
		}
		s.After = append(s.After, workload.After{Job: a.Job, On: on, Delay: a.Delay, Whole: a.Whole, Way: a.Way})
	}
	s.Unmet = d.Unmet
	if g := d.Group; g != nil {
		s.Group = &workload.Group{First: g.First, Parallel: g.Parallel}
	}
	return s
}
