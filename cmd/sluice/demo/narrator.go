package demo

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// lineWidth is the most columns that a line of the story takes.
const lineWidth = 80

// narrator turns the changes between views into sentences. It knows nothing of the script, so it
// tells a person's own jobs and overrides too.
type narrator struct {
	uses     map[workload.DeviceID]workload.Use // It holds the last use that each device was seen at.
	jobs     map[workload.JobID]jobSeen         // It holds the open jobs.
	nextJob  workload.JobID                     // It is the first job that was not seen yet.
	replicas map[workload.ServiceID]int
}

// jobSeen holds the numbers of the last attempts whose start and end were told.
type jobSeen struct {
	started, ended int
	waits          bool // Its wait for a first start was told.
}

// newNarrator returns a narrator that tells what happens after a view.
func newNarrator(v *state.View) *narrator {
	n := &narrator{uses: map[workload.DeviceID]workload.Use{}, jobs: map[workload.JobID]jobSeen{}, nextJob: v.NextJob, replicas: map[workload.ServiceID]int{}}
	for id, d := range v.Devices.Refs() {
		if !undecided(d) {
			n.uses[id] = d.Assigned
		}
	}
	for id, j := range v.Jobs.Refs() {
		if !j.Phase.Final() {
			a, _ := j.Current()
			n.jobs[id] = jobSeen{started: a.Number, ended: a.Number, waits: true}
		}
	}
	for id, svc := range v.Services {
		n.replicas[id] = svc.Wanted
	}
	return n
}

// news returns a sentence for each event since the last view. requests are the open ones of the story's service.
func (n *narrator) news(v *state.View, requests int64) []string {
	for ; n.nextJob < v.NextJob; n.nextJob++ {
		n.jobs[n.nextJob] = jobSeen{}
	}
	return slices.Concat(n.jobEnds(v), n.jobStarts(v), n.jobWaits(v), n.serviceNews(v, requests), n.deviceNews(v))
}

func (n *narrator) jobEnds(v *state.View) (lines []string) {
	for _, id := range slices.Sorted(maps.Keys(n.jobs)) {
		j, known := v.Jobs.Get(id)
		seen := n.jobs[id]
		if !known || j.Spec.Replica != nil {
			delete(n.jobs, id)
			continue
		}
		if j.Phase.Final() {
			lines = append(lines, fmt.Sprintf("Job %s %s.", j.Spec.Name, endOf(j.Phase)))
			delete(n.jobs, id)
			continue
		}
		for _, a := range j.Attempts {
			if a.Number > seen.ended && a.Phase.Final() {
				seen.ended = a.Number
				n.jobs[id] = seen
				lines = append(lines, stopOf(j, a))
			}
		}
	}
	return lines
}

func endOf(phase workload.Phase) string {
	switch phase {
	case workload.Succeeded:
		return "is done"
	case workload.Cancelled:
		return "is cancelled"
	}
	return "has failed"
}

func stopOf(j state.Job, a state.Attempt) string {
	verb := "stops"
	if a.Preempted {
		verb = "is preempted"
	}
	if a.Saved && len(a.Saves) > 0 {
		return fmt.Sprintf("Job %s %s, and saves its work at step %d.", j.Spec.Name, verb, a.Saves[0].Step)
	}
	return fmt.Sprintf("Job %s %s, and is queued again.", j.Spec.Name, verb)
}

func (n *narrator) jobStarts(v *state.View) (lines []string) {
	for _, id := range slices.Sorted(maps.Keys(n.jobs)) {
		j, seen := v.Jobs.At(id), n.jobs[id]
		a, _ := j.Current()
		if a.Phase != workload.Running || a.Number <= seen.started {
			continue
		}
		seen.started = a.Number
		n.jobs[id] = seen
		gpus := display.Count(len(a.Devices), "GPU")
		if step, saved := lastSave(j.Attempts[:len(j.Attempts)-1]); saved {
			lines = append(lines, fmt.Sprintf("Job %s resumes from step %d on %s.", j.Spec.Name, step, gpus))
		} else if from := n.formerUses(v, j, a.Devices); from != "" {
			lines = append(lines, fmt.Sprintf("Job %s takes %s from %s.", j.Spec.Name, gpus, from))
		} else {
			lines = append(lines, fmt.Sprintf("Job %s starts on %s.", j.Spec.Name, gpus))
		}
	}
	return lines
}

// jobWaits tells once why a new job has not started.
func (n *narrator) jobWaits(v *state.View) (lines []string) {
	for _, id := range slices.Sorted(maps.Keys(n.jobs)) {
		j, seen := v.Jobs.At(id), n.jobs[id]
		if seen.waits || len(j.Attempts) > 0 || j.Reason.Code == workload.CodeNew {
			continue
		}
		seen.waits = true
		n.jobs[id] = seen
		why := j.Reason.Verdict()
		if j.Reason.Code == workload.CodePrice { // Its short form speaks of a device.
			why = "its bid is too low"
		}
		lines = append(lines, fmt.Sprintf("Job %s waits: %s.", j.Spec.Name, why))
	}
	return lines
}

func lastSave(attempts []state.Attempt) (step int64, saved bool) {
	for _, a := range slices.Backward(attempts) {
		if len(a.Saves) > 0 {
			return a.Saves[0].Step, true
		}
	}
	return 0, false
}

// formerUses names the work that lost devices to a job. It is empty if they were free.
func (n *narrator) formerUses(v *state.View, taker state.Job, devices []workload.DeviceID) string {
	var names []string
	for _, id := range devices {
		use := n.uses[id]
		loser, known := v.Jobs.Get(use.Job)
		switch {
		case use.Kind == workload.Mining:
			names = append(names, "mining")
		case known && loser.ID != taker.ID && !loser.Phase.Final():
			names = append(names, "job "+loser.Spec.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " and ")
}

// serviceNews tells of services that have reached a new number of replicas.
func (n *narrator) serviceNews(v *state.View, requests int64) (lines []string) {
	for _, id := range v.ServiceIDs() {
		svc, ready := v.Services[id], 0
		for _, j := range v.Replicas(svc) {
			if v.Ready(j) {
				ready++
			}
		}
		if ready != svc.Wanted || ready == n.replicas[id] {
			continue
		}
		verb, cause := "grows", ""
		if ready < n.replicas[id] {
			verb = "shrinks"
		}
		if id == chat {
			cause = " has " + display.Count(int(requests), "open request") + " and"
		}
		n.replicas[id] = ready
		lines = append(lines, fmt.Sprintf("Service %s%s %s to %s.", svc.Spec.Job.Name, cause, verb, display.Count(ready, "replica")))
	}
	return lines
}

// move is the same change of use, made by one plan.
type move struct {
	epoch   workload.Epoch
	to      workload.UseKind
	fromJob bool
	code    workload.Code
}

// deviceNews tells of devices that have begun or ceased to mine. It waits until their whole plan is carried out.
func (n *narrator) deviceNews(v *state.View) (lines []string) {
	switching := map[workload.Epoch]bool{}
	for _, d := range v.Devices.Refs() {
		if d.Use.Kind == workload.Draining {
			switching[d.Epoch] = true
		}
	}
	moved := map[move][]*state.Device{}
	var order []move
	for _, id := range v.DeviceIDs() {
		d, was := v.Devices.Ref(id), n.uses[id]
		if !d.Settled() || switching[d.Epoch] || undecided(d) {
			continue
		}
		n.uses[id] = d.Use
		if d.Use.Kind == was.Kind || d.Use.Kind == workload.Training || was.Kind == "" {
			continue
		}
		m := move{epoch: d.Epoch, to: d.Use.Kind}
		if m.to == workload.Parked {
			m.code = d.Reason.Code
		} else {
			m.fromJob = was.Kind == workload.Training
		}
		if moved[m] == nil {
			order = append(order, m)
		}
		moved[m] = append(moved[m], d)
	}
	slices.SortStableFunc(order, func(a, b move) int { return cmp.Compare(a.epoch, b.epoch) })
	for _, m := range order {
		lines = append(lines, m.sentence(v, moved[m]))
	}
	return lines
}

// undecided reports whether a device has left a job, and is parked only until the next round.
func undecided(d *state.Device) bool {
	left := []workload.Code{workload.CodeFreed, workload.CodePreempted, workload.CodeCancelled}
	return d.Assigned.Kind == workload.Parked && slices.Contains(left, d.Reason.Code)
}

func (m move) sentence(v *state.View, devices []*state.Device) string {
	what := describeDevices(devices)
	price, _ := v.EnergyPrice(devices[0].Site)
	power := fmt.Sprintf("Power costs %s %s/kWh", workload.Decimal(price, 3), v.Policy.Cluster().Currency)
	switch {
	case m.fromJob:
		return fmt.Sprintf("Sluice gives %s back to mining.", what)
	case m.to == workload.Mining:
		return fmt.Sprintf("%s: Sluice lets %s mine.", power, what)
	case m.code == workload.CodeUnprofit:
		return fmt.Sprintf("%s: Sluice parks %s.", power, what)
	case m.code == workload.CodeOffer:
		return fmt.Sprintf("The grid pays for unused power: Sluice parks %s.", what)
	}
	return fmt.Sprintf("Sluice parks %s: %s.", what, devices[0].Reason.Verdict())
}

// describeDevices counts devices by their kind, as in "6 ASICs and 1 GPU".
func describeDevices(devices []*state.Device) string {
	asics := 0
	for _, d := range devices {
		if d.Kind == workload.ASIC {
			asics++
		}
	}
	var parts []string
	if asics > 0 {
		parts = append(parts, display.Count(asics, "ASIC"))
	}
	if gpus := len(devices) - asics; gpus > 0 {
		parts = append(parts, display.Count(gpus, "GPU"))
	}
	return strings.Join(parts, " and ")
}

// formatLine puts the time before a sentence, and cuts what does not fit the line.
func formatLine(at time.Time, sentence string) string {
	line := []rune("  " + at.Format("15:04") + "  " + cli.Clean(sentence))
	if len(line) > lineWidth {
		line = append(line[:lineWidth-1], '…')
	}
	return string(line)
}
