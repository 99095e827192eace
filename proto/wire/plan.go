package wire

import (
	"encoding/json"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

const (
	// maxPlan is the largest plan that an agent receives. It leaves room for a node whose every device runs
	// another job of the largest size.
	maxPlan = 256 << 20
	// olderMaxPlan is the same for an agent that reads no bulks: gRPC's default, less the signature.
	olderMaxPlan = 4<<20 - 16<<10
	// largeBulk is the size from which a plan holds a job's bulk once, and not for each device.
	largeBulk = 64 << 10
)

// packedPlan is the body of a signed plan. Older agents ignore what it adds to the plan.
type packedPlan struct {
	workload.NodePlan
	Bulks []workload.Bulk `json:"bulks,omitempty"`
	Uses  []bulkUse       `json:"bulk_uses,omitempty"`
	// NamesLegacy says that each job lists the earlier behaviours that it keeps. Released servers list none.
	NamesLegacy bool `json:"names_legacy,omitempty"`
}

// bulkUse completes the spec of one assignment. Assignment and Bulk are positions in their lists.
type bulkUse struct {
	Assignment int           `json:"assignment"`
	Bulk       int           `json:"bulk"`
	Task       workload.Task `json:"task,omitzero"`
}

// EncodePlan returns the body of a signed plan. If a plan is too large for an agent that reads no bulks, its
// large jobs arrive without a command. They then fail, and the node keeps its session and its other work.
func EncodePlan(plan workload.NodePlan, readsBulks bool) ([]byte, error) {
	if readsBulks {
		return json.Marshal(pack(plan))
	}
	body, err := json.Marshal(plan)
	if err != nil || len(body) <= olderMaxPlan {
		return body, err
	}
	return json.Marshal(pack(plan).NodePlan)
}

func pack(plan workload.NodePlan) packedPlan {
	p := packedPlan{NodePlan: plan, NamesLegacy: true}
	p.Assignments = slices.Clone(plan.Assignments)
	for i, a := range plan.Assignments {
		if a.Train == nil || a.Train.Spec.Bulk().Bytes() < largeBulk {
			continue
		}
		spec, task := a.Train.Spec.WithoutTask()
		at := slices.IndexFunc(p.Bulks, spec.Bulk().Equal)
		if at < 0 {
			at, p.Bulks = len(p.Bulks), append(p.Bulks, spec.Bulk())
		}
		order := *a.Train
		order.Spec = spec.WithBulk(workload.Bulk{})
		p.Assignments[i].Train = &order
		p.Uses = append(p.Uses, bulkUse{Assignment: i, Bulk: at, Task: task})
	}
	return p
}

// DecodePlan reads what EncodePlan wrote.
func DecodePlan(body []byte) (workload.NodePlan, error) {
	var p packedPlan
	if err := json.Unmarshal(body, &p); err != nil {
		return workload.NodePlan{}, err
	}
	for _, use := range p.Uses {
		known := use.Assignment >= 0 && use.Assignment < len(p.Assignments) && use.Bulk >= 0 && use.Bulk < len(p.Bulks)
		if !known || p.Assignments[use.Assignment].Train == nil {
			return workload.NodePlan{}, workload.Errorf(workload.Invalid, "assignment %d has no job that could use bulk %d", use.Assignment, use.Bulk)
		}
		order := p.Assignments[use.Assignment].Train
		order.Spec = order.Spec.WithBulk(p.Bulks[use.Bulk]).WithTask(use.Task)
	}
	if !p.NamesLegacy {
		addReleasedLegacy(p.NodePlan)
	}
	return p.NodePlan, nil
}
