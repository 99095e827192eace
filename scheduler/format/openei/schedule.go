package openei

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

const (
	allHours                  = 1<<24 - 1
	allMonths config.Months   = 1<<12 - 1
	weekdays  config.Weekdays = 0b0011111
	weekend   config.Weekdays = 0b1100000
)

// schedule holds a period's hours as bits: for each month, those of weekdays and those of weekends.
type schedule [12][2]uint32

// readHours fills the periods' schedules from the tables of "energy" or "demand".
func (c *converter) readHours(prefix string, periods []period) {
	tables := []value{c.fields.take(prefix + "weekdayschedule"), c.fields.take(prefix + "weekendschedule")}
	for days, table := range tables {
		if len(periods) <= 1 && table.isEmpty() {
			fillYear(periods)
			continue
		}
		for month, row := range c.list(table, 12, 12) {
			for hour, cell := range c.list(row, 24, 24) {
				c.scheduleOf(cell, periods)[month][days] |= 1 << hour
			}
		}
	}
	for _, p := range periods {
		if slices.ContainsFunc(p.schedule[:], func(hours [2]uint32) bool { return hours[0] != hours[1] }) {
			c.note(Assumed, "holidays", "are ordinary days, as the database lists none")
		}
	}
}

// readMonths fills the periods' schedules from a list with one period for each month.
func (c *converter) readMonths(table value, periods []period) {
	if len(periods) <= 1 && table.isEmpty() {
		fillYear(periods)
		return
	}
	for month, cell := range c.list(table, 12, 12) {
		c.scheduleOf(cell, periods)[month] = [2]uint32{allHours, allHours}
	}
}

func fillYear(periods []period) {
	for i := range periods {
		for month := range 12 {
			periods[i].schedule[month] = [2]uint32{allHours, allHours}
		}
	}
}

// scheduleOf returns the schedule of the period that a table's cell names.
func (c *converter) scheduleOf(cell value, periods []period) *schedule {
	index := c.integer(cell)
	if index >= len(periods) {
		c.fail(cell, "names period %d, but the rate has prices for %d periods, counted from 0", index, len(periods))
		return &schedule{}
	}
	return &periods[index].schedule
}

// months returns the months in which the schedule has hours. Here 0 means none.
func (s schedule) months() (months config.Months) {
	for month, hours := range s {
		if hours != [2]uint32{} {
			months |= 1 << month
		}
	}
	return months
}

// during returns the part of the schedule that lies in some months.
func (s schedule) during(months config.Months) schedule {
	for month := range s {
		if months&(1<<month) == 0 {
			s[month] = [2]uint32{}
		}
	}
	return s
}

// when writes a schedule in few windows. The schedule must not be empty.
func (s schedule) when() config.When {
	type window struct {
		days  config.Weekdays
		hours uint32
	}
	var order []window
	months := map[window]config.Months{}
	for month, hours := range s {
		windows := []window{{weekdays, hours[0]}, {weekend, hours[1]}}
		if hours[0] == hours[1] {
			windows = []window{{hours: hours[0]}}
		}
		for _, w := range windows {
			if w.hours != 0 && months[w] == 0 {
				order = append(order, w)
			}
			months[w] |= 1 << month
		}
	}
	when := config.When{Months: season(s.months())}
	if len(order) == 1 {
		when.Days, when.Hours = order[0].days, hoursOf(order[0].hours)
		return when
	}
	for _, w := range order {
		part := config.Part{Days: w.days, Hours: hoursOf(w.hours)}
		if months[w] != s.months() {
			part.Months = months[w]
		}
		when.Windows = append(when.Windows, part)
	}
	return when
}

// season returns the form in which a document leaves the whole year unsaid.
func season(months config.Months) config.Months {
	if months == allMonths {
		return 0
	}
	return months
}

// hoursOf never joins hours across midnight, because Friday's night would then reach into Saturday.
func hoursOf(bits uint32) *config.Hours {
	if bits == allHours {
		return nil
	}
	var parts []config.Hours
	for hour := range 24 {
		if bits&(1<<hour) == 0 {
			continue
		}
		if len(parts) == 0 || parts[len(parts)-1].To != hour*60 {
			parts = append(parts, config.Hours{From: hour * 60})
		}
		parts[len(parts)-1].To = (hour + 1) * 60
	}
	return &config.Hours{From: parts[0].From, To: parts[0].To, More: parts[1:]}
}
