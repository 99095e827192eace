package ical

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func file(events ...string) string {
	text := "BEGIN:VCALENDAR\nVERSION:2.0\n"
	for _, e := range events {
		text += "BEGIN:VEVENT\nUID:u\nSUMMARY:Some\n  day\n" + strings.ReplaceAll(e, " ", "\n") + "\nEND:VEVENT\n"
	}
	return text + "END:VCALENDAR\n"
}

// outlook adds a zone as Exchange defines it. A tilde stands for a space in the events.
func outlook(id, winter, summer string, events ...string) string {
	part := "BEGIN:%[1]s\nDTSTART:16010101T%[2]s\nTZOFFSETFROM:%[3]s\nTZOFFSETTO:%[4]s\nRRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=%[5]d\nEND:%[1]s\n"
	zone := "BEGIN:VTIMEZONE\nTZID:" + id + "\n" + fmt.Sprintf(part, "STANDARD", "030000", summer, winter, 10) + fmt.Sprintf(part, "DAYLIGHT", "020000", winter, summer, 3) + "END:VTIMEZONE\n"
	return strings.ReplaceAll(strings.Replace(file(events...), "BEGIN:VEVENT", zone+"BEGIN:VEVENT", 1), "~", " ")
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

	outlook(`(UTC+02:00) Helsinki\, Riga`, "+0200", "+0300", `DTSTART;TZID="(UTC+02:00)~Helsinki,~Riga":20270324T100000 DURATION:PT1H RRULE:FREQ=WEEKLY;COUNT=2`): `["2027-03-24 09:00-10:00" "2027-03-31 09:00-10:00"]`,
	outlook("Custom", "-0330", "-0330", "DTSTART;TZID=Custom:20270406T060000 DURATION:PT1H"):                                                                      `["2027-04-06 11:30-12:30"]`,
	outlook("Custom", "+0100", "+0200", "DTSTART;TZID=Tokyo~Standard~Time:20270105T180000 DURATION:PT1H"):                                                         `["2027-01-05 10:00-11:00"]`,
	outlook("Custom", "+0900", "+0900", "DTSTART:20270203 RRULE:FREQ=DAILY;UNTIL=20270204T150000Z EXDATE:20270203T150000Z"):                                       `["2027-02-03" "2027-02-05"]`,
	outlook("Custom", "-0500", "-0400", "DTSTART:20270203 RRULE:FREQ=DAILY;UNTIL=20270205T045959Z"):                                                               `["2027-02-03" "2027-02-04"]`,
	outlook("Custom", "+0900", "+0900", "DTSTART;TZID=Custom:20270203T000000 DTEND;TZID=Custom:20270204T000000 X-MICROSOFT-CDO-ALLDAYEVENT:TRUE"):                 `["2027-02-03"]`,
	file("DTSTART:20270203 RRULE:FREQ=DAILY;UNTIL=20270203T230000Z"):                                                                                              `["2027-02-03" "2027-02-04"]`,
	file("DTSTART:20270203 RRULE:FREQ=DAILY;UNTIL=20270204T235959Z"):                                                                                              `["2027-02-03" "2027-02-04"]`,
	file("DTSTART:20270203 RRULE:FREQ=DAILY;COUNT=2", "RECURRENCE-ID;TZID=Asia/Tokyo:20270204T000000 DTSTART:20270208"):                                           `["2027-02-03" "2027-02-08"]`,
	file("DTSTART:20270203T080000 DURATION:PT1H RRULE:FREQ=DAILY;UNTIL=20270206 EXDATE;VALUE=DATE:20270204 EXDATE:20270205T000000 RDATE:20270210"):                `["2027-02-03 08:00-09:00" "2027-02-06 08:00-09:00" "2027-02-10 08:00-09:00"]`,
	file("DTSTART:20240105T100000", "DTSTART:20240105T100000 RRULE:FREQ=DAILY;COUNT=2", "DTSTART;TZID=Middle:20290105T100000", "DTSTART:20270106"):                `["2027-01-06"]`,

	outlook("Custom", "one", "two", "DTSTART;TZID=Custom:20270406T060000 DURATION:PT1H"): "has a bad VTIMEZONE",
	file("DTSTART;TZID=Middle:20270105T100000 DURATION:PT1H"):                            "no IANA name",
	file("DTSTART:20270105T100000"):                                                      "does not end after it begins",
	file("DTSTART:20270231"):                                                             "is no date",
	file("DTSTART:20270105T100000 DURATION:PT1S RRULE:FREQ=SECONDLY"):                    "more often than daily",
	strings.TrimSuffix(file("DTSTART:20270106"), "END:VCALENDAR\n"):                      "not a complete iCalendar file",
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
