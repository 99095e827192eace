package openadr

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// asking returns an event of hours from 06:00 on that asks for a report of USAGE, or of what the request says.
func asking(request, more string, hours int) string {
	return event("a", fmt.Sprintf(`"reportDescriptors": [{"payloadType": "USAGE" %s}], %s`, request, more)+at("06:00", "PT1H"), slices.Repeat([]string{"PRICE 1"}, hours)...)
}

var schedules = []struct{ name, event, want string }{
	{"all intervals at the end", asking("", "", 4), "06:00-10:00"},
	{"not before the end", asking("", "", 7), ""},
	{"the last two", asking(`, "numIntervals": 2`, "", 4), "08:00-10:00"},
	{"a subset", asking(`, "startInterval": 1, "numIntervals": 3`, "", 5), "07:00-10:00"},
	{"the rest", asking(`, "startInterval": 3`, "", 5), "09:00-11:00"},
	{"periodic", asking(`, "startInterval": 1, "numIntervals": 2, "frequency": 2, "repeat": 3`, "", 8), "06:00-08:00 08:00-10:00 10:00-12:00"},
	{"rolling", asking(`, "startInterval": 2, "numIntervals": 3, "frequency": 1, "repeat": 2`, "", 5), "06:00-09:00 07:00-10:00"},
	{"the event's end cuts the last short", asking(`, "frequency": 2, "repeat": -1`, "", 5), "06:00-08:00 08:00-10:00 10:00-11:00"},
	{"one for each round", asking(`, "repeat": -1`, `"duration": "P9999Y",`, 3), "06:00-09:00 09:00-12:00"},
	{"implied intervals", asking(`, "numIntervals": 2, "repeat": 2`, "", 0), "06:00-08:00 08:00-10:00"},
	{"one from before the event's creation", asking(`, "frequency": 1, "repeat": -1`, `"createdDateTime": "2028-02-29T10:30:00Z",`, 9), "09:00-10:00 10:00-11:00 11:00-12:00"},
	{"open intervals", `{"id": "a", "createdDateTime": "2028-02-29T11:35:00Z", "reportDescriptors": [{"payloadType": "DEMAND", "repeat": -1}]}`, "11:30-11:45 11:45-12:00"},
	{"for another resource", asking(`, "targets": ["south"]`, "", 4), ""},
	{"an ignored unit", asking(`, "payloadType": "READING", "units": "KVAR"`, "", 9), ""},
	{"voltage", asking(`, "payloadType": "READING", "units": "VOLTS"`, "", 9), "told"},
	{"a forecast", asking(`, "historical": false`, "", 9), "told"},
	{"another type", asking(`, "payloadType": "STORAGE_CHARGE_LEVEL"`, "", 9), "told"},
	{"malformed", asking(`, "repeat": "daily"`, "", 9), "told"},
}

func TestReportsFallDue(t *testing.T) {
	for _, c := range schedules {
		reports, notices := Reports(parse(t, c.event), &conf, Sender{"ven", "north"}, noon)
		got := slices.Repeat([]string{"told"}, len(notices))
		for _, r := range reports {
			got = append(got, r.From.Time().UTC().Format("15:04")+r.Until.Time().UTC().Format("-15:04"))
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
}

func TestReportsSayWhatIsMeasured(t *testing.T) {
	const hour = workload.HourMillis
	// The first hour is on record, the second by half, and the third not at all.
	drawn := func(from, _ workload.Instant) Draw {
		millis := int64(noon-4*hour-from) / 2
		return Draw{Millis: millis, WattMillis: 1500 * millis, Peak: 2250, Metered: true}
	}
	for request, want := range map[string]string{
		``: `north USAGE DIRECT_READ KWH: 0 [{USAGE [1.5]}], 1 [{USAGE [1.5]} {DATA_QUALITY [ESTIMATED]}], 2 [{DATA_QUALITY [MISSING]}]`,
		`, "payloadType": "DEMAND", "readingType": "PEAK", "aggregate": true`: `AGGREGATED_REPORT DEMAND PEAK KW: 0 [{DEMAND [2.25]}]`,
		`, "payloadType": "READING", "units": "W", "targets": ["12345678"]`:   `12345678 READING MEAN W: 0 [{READING [1500]}]`,
	} {
		reports, _ := Reports(parse(t, asking(request, "", 3)), &conf, Sender{"ven", "north"}, noon)
		var body struct {
			PayloadDescriptors []struct{ PayloadType, ReadingType, Units string }
			Resources          []struct {
				ResourceName string
				Intervals    []listedInterval
			}
		}
		text, err := json.Marshal(reports[0].body(drawn))
		if err != nil || json.Unmarshal(text, &body) != nil {
			t.Fatalf("%s: %v", text, err)
		}
		var intervals []string
		for _, in := range body.Resources[0].Intervals {
			intervals = append(intervals, fmt.Sprint(in.ID, in.Payloads))
		}
		d := body.PayloadDescriptors[0]
		got := fmt.Sprintf("%s %s %s %s: %s", body.Resources[0].ResourceName, d.PayloadType, d.ReadingType, d.Units, strings.Join(intervals, ", "))
		if !strings.HasPrefix(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
