package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// maxTended bounds the devices of one request.
const maxTended = 20_000

// reboot is the one thing done by hand that stops work.
const reboot = "reboot"

func (o *operator) TendDevices(ctx context.Context, req *sluicev1.TendDevicesRequest) (*sluicev1.TendDevicesResponse, error) {
	m, err := o.tendDevices(ctx, req)
	return answer(o, "TendDevices", m, err)
}

// tendDevices passes something that a person does past all plans on to the nodes of the
// devices, each of which answers for its own. One that fails keeps no other from it.
func (o *operator) tendDevices(ctx context.Context, req *sluicev1.TendDevicesRequest) (*sluicev1.TendDevicesResponse, error) {
	if !slices.Contains([]string{"locate", "dark", reboot}, req.GetAction()) {
		return nil, workload.Errorf(workload.Invalid, "action: %.80q is not one of locate, dark, reboot", req.GetAction())
	}
	if n := len(req.GetDevices()); n == 0 || n > maxTended {
		return nil, workload.Errorf(workload.Invalid, "devices: names %d; between 1 and %d can be seen to at once", n, maxTended)
	}
	v, caller := o.core.View(), identity.CallerFrom(ctx)
	byNode := map[workload.NodeID][]string{}
	var nodes []workload.NodeID
	for _, id := range req.GetDevices() {
		d, ok := v.Devices.Get(workload.DeviceID(id))
		switch {
		case !ok:
			return nil, workload.Errorf(workload.NotFound, "there is no device %.80q", id).Hint("sluice gpu list")
		case !caller.Operates(d.Site):
			return nil, workload.Errorf(workload.Denied, "%s may not see to devices of site %s", caller.Actor(), d.Site)
		}
		if byNode[d.Node] == nil {
			nodes = append(nodes, d.Node)
		}
		byNode[d.Node] = append(byNode[d.Node], id)
	}
	if ctx, leader, elsewhere := o.leader(ctx); elsewhere {
		return leader.TendDevices(ctx, req)
	}
	said := make([][]*sluicev1.TendedDevice, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() {
			said[i] = o.tendOn(ctx, node, &sluicev1.DeviceTend{Devices: byNode[node], Action: req.GetAction()})
		})
	}
	wg.Wait()
	ends, done := map[string]*sluicev1.TendedDevice{}, []string{}
	for _, list := range said {
		for _, d := range list {
			ends[d.GetId()] = d
		}
	}
	out := &sluicev1.TendDevicesResponse{}
	for _, id := range req.GetDevices() {
		d := ends[id]
		if d == nil {
			d = &sluicev1.TendedDevice{Id: id, Error: "its node tells nothing of it"}
		}
		if out.Devices = append(out.Devices, d); d.GetError() == "" {
			done = append(done, id)
		}
	}
	o.log.Info("devices seen to by hand", "action", req.GetAction(), "devices", len(req.GetDevices()), "done", len(done), "by", caller.Actor())
	if req.GetAction() == reboot && len(done) > 0 {
		o.noteTended(ctx, done, req.GetBecause())
	}
	return out, nil
}

// noteTended puts into the history who restarted devices, and why. It is done already: what
// cannot be noted is in the server's log.
func (o *operator) noteTended(ctx context.Context, done []string, because string) {
	name := done[0]
	if len(done) > 1 {
		name += fmt.Sprintf(" and %d more", len(done)-1)
	}
	c := state.Command{Request: RequestID(ctx, "", "tend"), Noted: &state.DeedNoted{What: "restarted", Kind: "device", Name: name, Why: clipped(strings.TrimSpace(because))}}
	if o.core.View().AtVersion4() {
		return // an older server could not read it
	}
	if _, _, err := o.commit(ctx, c); err != nil {
		o.log.Error("the history lacks who restarted devices", "devices", name, "by", identity.CallerFrom(ctx).Actor(), "err", err)
	}
}

// tendOn has one node see to its devices. Of a node that does not answer none is done.
func (o *operator) tendOn(ctx context.Context, node workload.NodeID, order *sluicev1.DeviceTend) []*sluicev1.TendedDevice {
	failed := func(err error) (out []*sluicev1.TendedDevice) {
		for _, id := range order.GetDevices() {
			out = append(out, &sluicev1.TendedDevice{Id: id, Error: err.Error()})
		}
		return out
	}
	line, hangUp, err := o.core.Visit(ctx, node)
	if err != nil {
		return failed(err)
	}
	defer hangUp()
	if err := line.Send(&sluicev1.Visit{Body: &sluicev1.Visit_Tend{Tend: order}}); err != nil {
		return failed(wire.FromStatus(err))
	}
	for {
		m, err := line.Recv()
		switch {
		case err != nil:
			return failed(workload.Errorf(workload.Unavailable, "%s was cut off before it told what came of it", node))
		case m.GetEnd().GetError() != "":
			return failed(workload.Errorf(workload.Unavailable, "%s: %s", node, m.GetEnd().GetError()).Hint("install this version there"))
		case m.GetEnd() != nil:
			return m.GetEnd().GetTended()
		}
	}
}
