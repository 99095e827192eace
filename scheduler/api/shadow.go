package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// shadowLook is how often the leader looks for a new hour.
	shadowLook = time.Second
	// shadowRest keeps the second policy to a twentieth of the time.
	shadowRest = 20
)

// recordOf is the record of a Shadow document; it has no hours where the leader has not seen the document yet.
func recordOf(v *state.View, d config.Document) state.Shadow {
	sum := sha256.Sum256([]byte(d.Name + "\n" + string(d.Shadow.From) + "\n" + d.Shadow.Policy))
	of := hex.EncodeToString(sum[:8])
	if v.Shadow != nil && v.Shadow.Of == of {
		return *v.Shadow
	}
	return state.Shadow{Of: of}
}

// Shadow keeps the record of the second policy up to the last full hour.
func (o *operator) Shadow(ctx context.Context) error {
	for {
		begun := time.Now()
		if news, some := o.shadowNews(ctx); some && ctx.Err() == nil {
			if _, _, err := o.core.Propose(ctx, state.Command{Actor: "scheduler", Shadow: &news}); err != nil && ctx.Err() == nil {
				o.log.Warn("the hours of the second policy were not recorded", "err", err)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(max(shadowLook, shadowRest*time.Since(begun))):
		}
	}
}

// shadowNews decides the hours that the record lacks, a month at most. It begins with the first day
// of the month, as quotas, highest draws and budgets reach back to it.
func (o *operator) shadowNews(ctx context.Context) (news state.Shadow, some bool) {
	v := o.core.View()
	d, is := v.Policy.Shadow()
	if !is || v.Agreed() < state.Version11 {
		return news, false
	}
	now, _ := o.clock(v)
	was, zone := recordOf(v, d), v.Policy.Zone()
	if was.From == 0 {
		from, dated := d.Shadow.From.Begins(zone)
		booked := now
		o.core.Book(func(b *ledger.Book) {
			if dated && b != nil && len(b.Hours) > 0 {
				booked = b.Hours[0].At
			}
		})
		from = max(nextHour(from), nextHour(booked+1)) // the first hour of the books is not whole
		return state.Shadow{Of: was.Of, From: from, Until: from}, true
	}
	// The accounts note an hour's prices once the log has passed its end.
	first, next := v.Policy.Month(was.Until)
	news = state.Shadow{Of: was.Of, From: was.From, Until: min(market.HourOf(v.At), nextHour(next))}
	if news.Until <= was.Until {
		return news, false
	}
	var err error
	if news.Days, err = o.shadowDays(ctx, v, d, max(was.From, nextHour(first)), news.Until); err != nil {
		news.Until, news.Problem = was.Until, workload.OneLine(err.Error(), 500)
		return news, news.Problem != was.Problem
	}
	return news, true
}

func (o *operator) shadowDays(ctx context.Context, v *state.View, d config.Document, from, until workload.Instant) (days []state.ShadowDay, err error) {
	second, err := change.ShadowPolicy(v, d)
	if err != nil {
		return nil, err
	}
	s, err := o.stage(v, from, until, 0) // nobody waits for it
	if err != nil {
		return nil, err
	}
	inForce, err := s.play(ctx, v.Policy, v.Policy, workload.One)
	if err != nil {
		return nil, err
	}
	other, err := s.play(ctx, second, second, workload.One)
	if err != nil {
		return nil, err
	}
	others := other.days(v.Policy.Zone())
	for i, day := range inForce.days(v.Policy.Zone()) {
		days = append(days, state.ShadowDay{InForce: day, Second: others[i]})
	}
	return days, nil
}

// shadowReport answers from the record.
func (o *operator) shadowReport(req *sluicev1.ComparePoliciesRequest) (*sluicev1.PolicyComparison, error) {
	most, err := daysOf(req)
	if err != nil {
		return nil, err
	}
	if len(req.GetVariants()) > 0 || req.GetFrom() != "" || req.GetCoinFactor() != 0 {
		return nil, workload.Errorf(workload.Invalid, "shadow: goes with days alone").Hint("the Shadow document holds the second policy and its first day")
	}
	v := o.core.View()
	d, is := v.Policy.Shadow()
	if !is {
		return nil, workload.Errorf(workload.NotFound, "the cluster has no second policy").Hint("apply a document of kind Shadow; sluice policy fields shadow shows one")
	}
	record, zone := recordOf(v, d), v.Policy.Zone()
	when := func(at workload.Instant) string { return at.Time().In(zone).Format("2006-01-02 15:04") }
	switch {
	case len(record.Days) > 0:
	case record.Problem != "":
		return nil, workload.Errorf(workload.Conflict, "%s cannot be decided: %s", d.Key(), record.Problem).Hint("apply it again, mended")
	default:
		return nil, workload.Errorf(workload.Conflict, "%s has no whole hour yet", d.Key()).Hint("ask again after the next full hour, or give it an earlier first day with from")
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
	if cost := m.Variants[1].Cost; m.Variants[0].UnpricedHours+m.Variants[1].UnpricedHours > 0 {
		m.Notes = append(m.Notes, "energy has no price in some hours, so that net and cost are not known")
	} else {
		m.Notes = append(m.Notes, fmt.Sprintf("%s would have earned %s %s %s from %s to %s", d.Key(), workload.Decimal(max(cost, -cost), 2), m.Currency, gain, when(inForce[0].At), when(record.Until)))
	}
	m.Notes = append(m.Notes, "both policies meet the prices and jobs of those hours, with nodes that obey at once; the accounts hold a net of "+workload.Decimal(int64(booked), 2)+" "+m.Currency)
	if record.Problem != "" {
		m.Notes = append(m.Notes, "later hours cannot be decided: "+record.Problem)
	}
	return m, nil
}
