package api

import (
	"slices"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

// previews remembers the newest previews, so that a change is recorded with the effect that its preview
// predicted.
type previews struct {
	mu   sync.Mutex
	list []previewed
}

type previewed struct {
	digest string
	config.Foreseen
}

// keptPreviews is more than people look at between a preview and its change.
const keptPreviews = 64

func (p *previews) record(digest string, m *sluicev1.PolicyPlan) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = slices.DeleteFunc(p.list, func(o previewed) bool { return o.digest == digest })
	p.list = append(p.list, previewed{digest, config.Foreseen{Devices: m.GetMovedDevices(), Cost: m.GetCostMicroPerHour(), Currency: m.GetCurrency(), Unclear: m.GetBelowResolution() || m.GetUnmeasured() || len(m.GetUnpriced()) > 0}})
	p.list = p.list[max(len(p.list)-keptPreviews, 0):]
}

func (p *previews) lookup(digest string) *config.Foreseen {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.list, func(o previewed) bool { return o.digest == digest })
	if i < 0 {
		return nil
	}
	f := p.list[i].Foreseen
	return &f
}
