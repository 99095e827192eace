package api

import (
	"fmt"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/whatif"
	"github.com/sluice-project/sluice/workload"
)

// shadowReport compares the shadow policy with the one in force, from the recorded days.
func (o *operator) shadowReport(req *sluicev1.ComparePoliciesRequest) (*sluicev1.PolicyComparison, error) {
	most, err := requestedDays(req)
	if err != nil {
		return nil, err
	}
	if len(req.GetVariants()) > 0 || req.GetFrom() != "" || req.GetCoinFactor() != 0 || req.GetDemand() != nil {
		return nil, workload.Errorf(workload.Invalid, "shadow: can be combined only with days").Hint("the Shadow document holds the trial policy and its first day")
	}
	v := o.core.View()
	d, is := v.Policy.Shadow()
	if !is {
		return nil, workload.Errorf(workload.NotFound, "the cluster has no trial policy (Shadow)").Hint("apply a document of kind Shadow; sluice policy fields shadow shows one")
	}
	record, zone := whatif.ShadowRecord(v, d), v.Policy.Zone()
	when := func(at workload.Instant) string { return at.Time().In(zone).Format("2006-01-02 15:04") }
	switch {
	case len(record.Days) > 0:
	case record.Problem != "":
		return nil, workload.Errorf(workload.Conflict, "%s cannot be simulated: %s", d.Key(), record.Problem).Hint("fix the document, and apply it again")
	default:
		return nil, workload.Errorf(workload.Conflict, "%s has not run for a full hour yet", d.Key()).Hint("ask again after the next full hour, or give it an earlier first day with from")
	}
	var inForce, second []state.PlayedDay
	for _, day := range record.Days[max(len(record.Days)-int(most), 0):] {
		inForce, second = append(inForce, day.InForce), append(second, day.Second)
	}
	m := &sluicev1.PolicyComparison{Currency: v.Policy.Cluster().Currency, Zone: zone.String(), FromMs: int64(inForce[0].At), ToMs: int64(record.Until), PublishedUntilMs: int64(record.Until),
		Variants: []*sluicev1.VariantOutcome{outcomeOf("in force", inForce, inForce, true, zone), outcomeOf(d.Key().String(), second, inForce, true, zone)}}
	booked := workload.Money(0)
	o.core.Book(func(b *ledger.Book) {
		for _, h := range b.HoursSince(inForce[0].At) {
			if h.At < record.Until {
				booked += ledger.Total(h).Net()
			}
		}
	})
	gain := "more"
	if m.Variants[1].Cost > 0 {
		gain = "less"
	}
	cost := m.Variants[1].Cost
	if m.Variants[0].UnpricedHours+m.Variants[1].UnpricedHours > 0 {
		m.Notes = append(m.Notes, "energy has no price in some hours, so that net and cost are not known")
	} else {
		m.Notes = append(m.Notes, fmt.Sprintf("%s would have earned %s %s %s from %s to %s", d.Key(), workload.Decimal(max(cost, -cost), 2), m.Currency, gain, when(inForce[0].At), when(record.Until)))
	}
	m.Notes = append(m.Notes, "both policies meet the prices and jobs of those hours, with nodes that obey at once; the books hold a net of "+workload.Decimal(int64(booked), 2)+" "+m.Currency)
	if record.Problem != "" {
		m.Notes = append(m.Notes, "later hours cannot be decided: "+record.Problem)
	}
	return m, nil
}
