package whatif

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/part"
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

// ShadowRecord is the record of a Shadow document; it has no hours where the leader has not seen the document yet.
func ShadowRecord(v *state.View, d config.Document) state.Shadow {
	sum := sha256.Sum256([]byte(d.Name + "\n" + string(d.Shadow.From) + "\n" + d.Shadow.Policy))
	of := hex.EncodeToString(sum[:8])
	if v.Shadow != nil && v.Shadow.Of == of {
		return *v.Shadow
	}
	return state.Shadow{Of: of}
}

// RunShadow keeps the record of the second policy up to the last full hour.
func (w *Service) RunShadow(ctx context.Context) error {
	for {
		begun := time.Now()
		if news, some := w.NextShadow(ctx); some && ctx.Err() == nil {
			if _, _, err := w.source.Propose(ctx, state.Command{Actor: "scheduler", Shadow: &news}); err != nil && ctx.Err() == nil {
				w.log.Warn("the hours of the second policy were not recorded", "err", err)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(max(shadowLook, shadowRest*time.Since(begun))):
		}
	}
}

// NextShadow decides the hours that the record lacks, a month at most. It begins with the first day
// of the month, as quotas, highest draws and budgets reach back to it.
func (w *Service) NextShadow(ctx context.Context) (news state.Shadow, some bool) {
	v := w.source.View()
	d, is := v.Policy.Shadow()
	if !is || v.Agreed() < state.Version11 {
		return news, false
	}
	now, _ := part.Now(w.source, v)
	was, zone := ShadowRecord(v, d), v.Policy.Zone()
	if was.From == 0 {
		from, dated := d.Shadow.From.Begins(zone)
		booked := now
		w.source.Book(func(b *ledger.Book) {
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
	if news.Days, err = w.shadowDays(ctx, v, d, max(was.From, nextHour(first)), news.Until); err != nil {
		news.Until, news.Problem = was.Until, workload.OneLine(err.Error(), 500)
		return news, news.Problem != was.Problem
	}
	return news, true
}

func (w *Service) shadowDays(ctx context.Context, v *state.View, d config.Document, from, until workload.Instant) (days []state.ShadowDay, err error) {
	second, err := change.ShadowPolicy(v, d)
	if err != nil {
		return nil, err
	}
	s, err := w.stage(v, from, until, 0) // nobody waits for it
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
