package ical

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/config"
)

func file(events ...string) string {
	text := "BEGIN:VCALENDAR\nVERSION:2.0\n"
	for _, e := range events {
		text += "BEGIN:VEVENT\nUID:u\nSUMMARY:Some\n  day\n" + strings.ReplaceAll(e, " ", "\n") + "\nEND:VEVENT\n"
	}
	return text + "END:VCALENDAR\n"
}

func read(text string) string {
	entries, err := Days([]byte(text), config.Zone("Europe/Berlin"), "2027-01-01", "2027-04-30")
	if err != nil {
		return err.Error()
	}
	var days []config.Day
	for _, e := range entries {
		days = append(days, e.Day)
	}
	return fmt.Sprintf("%q", days)
}

var samples = map[string]string{
	file("DTSTART;VALUE=DATE:20270106"):                                          `["2027-01-06"]`,
	file("DTSTART;VALUE=DATE:20261224 DTEND;VALUE=DATE:20270102"):                `["2026-12-24/2027-01-01"]`,
	file("DTSTART:20270106 DTEND:20270107", "DTSTART:20280106"):                  `["2027-01-06"]`,
	file("DTSTART;VALUE=DATE:19700301 RRULE:FREQ=YEARLY"):                        `["2027-03-01"]`,
	file("DTSTART:20270105T060000Z DTEND:20270106T000000Z"):                      `["2027-01-05 07:00-01:00"]`,
	file("DTSTART;TZID=America/Chicago:20270315T100000 DURATION:PT1H30M"):        `["2027-03-15 16:00-17:30"]`,
	file("DTSTART:20270105T220000 DTEND:20270108T060000"):                        `["2027-01-05 22:00-24:00" "2027-01-06/2027-01-07" "2027-01-08 00:00-06:00"]`,
	file("DTSTART:20270104 RRULE:FREQ=WEEKLY;COUNT=2"):                           `["2027-01-04" "2027-01-11"]`,
	file("DTSTART:20270104 RRULE:FREQ=DAILY;INTERVAL=2;UNTIL=20270106"):          `["2027-01-04" "2027-01-06"]`,
	file("DTSTART:20270106 STATUS:CANCELLED", "DTSTART:20270107 RDATE:20270109"): `["2027-01-07" "2027-01-09"]`,
	file("DTSTART;TZID=Europe/Berlin:20270105T100000 DURATION:PT30M RRULE:FREQ=MONTHLY;BYDAY=1TU EXDATE:20270202T090000Z",
		"RECURRENCE-ID:20270302T100000 DTSTART:20270303T110000 DURATION:PT30M"): `["2027-01-05 10:00-10:30" "2027-03-03 11:00-11:30" "2027-04-06 10:00-10:30"]`,

	file("DTSTART;TZID=Middle:20270105T100000 DURATION:PT1H"):         "no IANA name",
	file("DTSTART:20270105T100000"):                                   "does not end after it begins",
	file("DTSTART:20270231"):                                          "is no date",
	file("DTSTART:20270105T100000 DURATION:PT1S RRULE:FREQ=SECONDLY"): "more often than daily",
	strings.TrimSuffix(file("DTSTART:20270106"), "END:VCALENDAR\n"):   "no whole iCalendar file",
}

func TestRulesAreRefusedBeforeTheyExpand(t *testing.T) {
	sixty := "0" + strings.Repeat(",1", 59)
	for want, text := range map[string]string{
		"times a day": file("DTSTART:20270105T100000 DURATION:PT1S RRULE:FREQ=YEARLY;BYHOUR=" + sixty + ";BYMINUTE=" + sixty + ";BYSECOND=" + sixty),
		"longer than": file("DTSTART:20270105 RRULE:FREQ=DAILY;BYMONTHDAY=1" + strings.Repeat(",1", maxRuleBytes)),
		"name no day": file("DTSTART:20270105" + strings.Repeat(" RRULE:FREQ=YEARLY;INTERVAL=50;BYMONTH=2;BYMONTHDAY=30", 1000)),
	} {
		if got := read(text); !strings.Contains(got, want) {
			t.Errorf("got %.200s, want a refusal with %q", got, want)
		}
	}
}

func TestEventsBecomeDays(t *testing.T) {
	for text, want := range samples {
		for _, saved := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "  \r"), strings.TrimSpace(text), text + "\n\n"} {
			if got := read(saved); !strings.Contains(got, want) {
				t.Errorf("%q\ngives %s\nwant  %s", saved, got, want)
			}
		}
	}
}

func FuzzDays(f *testing.F) {
	for text := range samples {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := Days([]byte(text), config.Zone("Europe/Berlin"), "2027-01-01", "2027-04-30")
		for _, e := range entries {
			if _, err := config.ParseDay(string(e.Day)); err != nil {
				t.Error(err)
			}
		}
	})
}
