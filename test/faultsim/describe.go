package faultsim

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// describe returns a command's line in a story or a trace.
func describe(c state.Command, r state.Result) string {
	var what string
	switch {
	case c.Plan != nil:
		for _, s := range c.Plan.Stops {
			what += fmt.Sprintf(" stop %d.%d (%s %s)", s.Job, s.Attempt, s.Reason.Code, s.Cause)
		}
		for _, m := range c.Plan.Moves {
			what += fmt.Sprintf(" %s@%d:%s (%s)", m.Device, m.Epoch, m.Use, m.Reason.Code)
		}
		for _, s := range c.Plan.Starts {
			what += fmt.Sprintf(" start %d on", s.Job)
			for _, seat := range s.Devices {
				what += fmt.Sprintf(" %s@%d", seat.Device, seat.Epoch)
			}
		}
		for _, wait := range c.Plan.Waits {
			what += fmt.Sprintf(" wait %d (%s)", wait.Job, wait.Reason.Code)
		}
		what = "plan" + what
	case c.Events != nil:
		what = "events"
		for _, e := range c.Events.Events {
			what += fmt.Sprintf(" %d:%s %s@%d", e.Seq, e.Kind, e.Device, e.Epoch)
		}
	case c.Node != nil:
		what = fmt.Sprintf("node boot %s instance %s running %v", c.Node.Boot, c.Node.Instance, c.Node.Running)
	case c.Silent != nil:
		what = fmt.Sprint("silent ", c.Silent.Nodes)
	case c.Lost != nil:
		what = fmt.Sprintf("lost %d.%d", c.Lost.Job, c.Lost.Attempt)
	case c.Fence != nil:
		what = fmt.Sprintf("fence %s, boot %s", c.Fence.Node, c.Fence.Boot)
	case c.Submit != nil:
		spec := c.Submit.Spec
		what = fmt.Sprintf("job %d of tenant %s asks for %d GPUs at %s", r.Job, cmp.Or(spec.Tenant, "default"), spec.Gang.GPUs, workload.Decimal(int64(spec.Value.Bid), 3))
	case c.Cancel != nil:
		what = fmt.Sprintf("cancel %d", c.Cancel.Job)
	case c.Steer != nil:
		what = fmt.Sprintf("steer %d: hold %v release %v requeue %v", c.Steer.Job, c.Steer.Hold, c.Steer.Release, c.Steer.Requeue)
	case c.Batch != nil:
		what = fmt.Sprintf("batch for the jobs %v, refused %v", c.Batch.Jobs, r.Members.Picks)
	case c.Saved != nil:
		what = "saved"
		for _, n := range c.Saved.Saves {
			what += fmt.Sprintf(" %d.%d step %d on %s", n.Job, n.Attempt, n.Step, n.Node)
		}
	case c.Orders != nil:
		g := c.Orders.Orders[0]
		what = valueIf(g.Override == nil, "end of order ", "order ") + g.Name
		if g.Override != nil && g.Override.Power != nil {
			what += fmt.Sprintf(" to %d W", g.Override.Power.To)
		}
	case c.Policy != nil:
		what = fmt.Sprint("policy ", c.Policy.Revision)
	case c.Quotes != nil, c.Priced != nil, c.Earned != nil:
		what = "prices" // Their sources are temporary files.
	case c.Service != nil:
		what = c.Service.YAML
	case c.Changed != nil:
		what = fmt.Sprintf("job %d bids %s", c.Changed.Job, workload.Decimal(int64(c.Changed.Spec.Value.Bid), 3))
	case c.Release != nil:
		what = fmt.Sprintf("release %s", c.Release.Device)
	case c.Devices != nil:
		what = fmt.Sprintf("devices %s %s", c.Devices.Devices[0].ID, c.Devices.Devices[0].Health)
	default:
		kind, body := bodyOf(c)
		text, _ := json.Marshal(body)
		what = fmt.Sprintf("%s %.160s", kind, text)
	}
	if text := cmp.Or(r.Error, fmt.Sprint(r.Refused)); text != "[]" {
		what += " refused: " + text
	}
	return what
}
