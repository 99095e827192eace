package api

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

const (
	// outcomeHours are compared before and after a change of policy: a part of a day has
	// the prices of that part.
	outcomeHours = 6
	// outcomeSpan is how far back from the newest change of a list the books are asked.
	outcomeSpan = 31 * 24 * workload.HourMillis
)

// addOutcomes adds to policy changes what the fleet earned before and after them. It adds nothing if the
// market clock runs fast, as in a demo, because the books then have other hours.
func (o *operator) addOutcomes(ctx context.Context, changes []*sluicev1.Change) error {
	kept := o.core.Books()
	if _, speed := o.core.Market(); kept == nil || speed != 1 {
		return nil
	}
	var of []*sluicev1.Change // the newest first
	for _, c := range changes {
		if _, err := config.ParseKey(c.GetObject()); err == nil && (len(of) == 0 || of[0].GetAtMs()-c.GetAtMs() < int64(outcomeSpan)) {
			of = append(of, c)
		}
	}
	if len(of) == 0 {
		return nil
	}
	day := func(ms int64, days int) int {
		t := time.UnixMilli(ms).UTC().AddDate(0, 0, days) // a day more on each side: sites have days of their own
		return t.Year()*10_000 + int(t.Month())*100 + t.Day()
	}
	rows, err := kept.Query(ctx, books.Question{From: day(of[len(of)-1].GetAtMs(), -2), To: day(of[0].GetAtMs(), 2), By: []books.Key{"hour"}})
	if err != nil {
		return err
	}
	net := map[workload.Instant]int64{}
	for _, r := range rows {
		if at, err := time.Parse(time.RFC3339, r.Keys[0]); err == nil {
			net[workload.InstantOf(at)] += int64(r.Net())
		}
	}
	currency := o.core.View().Policy.Cluster().Currency
	for _, c := range of {
		if before, after, hours := meansAround(net, workload.Instant(c.GetAtMs())); hours > 0 {
			c.Outcome = &sluicev1.Outcome{BeforeMicroPerHour: before, AfterMicroPerHour: after, Hours: hours, Currency: currency}
		}
	}
	return nil
}

// meansAround returns the means of equally many whole hours before and after an instant. It leaves out the
// hour that contains the instant.
func meansAround(net map[workload.Instant]int64, at workload.Instant) (before, after, hours int64) {
	hour := at - at%workload.HourMillis
	for i := workload.Instant(1); i <= outcomeHours; i++ {
		b, was := net[hour-i*workload.HourMillis]
		a, is := net[hour+i*workload.HourMillis]
		if !was || !is {
			break
		}
		before, after, hours = before+b, after+a, hours+1
	}
	if hours == 0 {
		return 0, 0, 0
	}
	return before / hours, after / hours, hours
}
