package config

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Hardware is what one device cost. Only reports read it: the money is spent, whatever the device does next.
type Hardware struct {
	Price Amount `json:"price" doc:"price,per:device,required,the price of one device, with its share of its server"`
	Life  Life   `json:"life" doc:"life,life,required,the time over which the price is written off in equal parts"`
	From  Date   `json:"from,omitempty" doc:"from,date,none,the first day of that life; without it, every day counts as part of the life"`
}

// Life is a useful life in months.
type Life int64

const (
	maxLife Life = 50 * 12
	// meanMonth is a twelfth of 8,760 hours, in milliseconds.
	meanMonth = 730 * workload.HourMillis
)

var lifeForm = regexp.MustCompile(`^(\d{1,3}(?:\.\d{1,6})?) ?(y|yrs?|years?|mo|months?)$`)

// ParseLife reads "4y", "2.5 years" and "36 months".
func ParseLife(text string) (Life, error) {
	if m := lifeForm.FindStringSubmatch(strings.ToLower(strings.TrimSpace(text))); m != nil {
		micro, _ := workload.ParseMicro(m[1]) // The form admits only numbers in range.
		if m[2][0] == 'y' {
			micro *= 12
		}
		if life := Life((micro + 500_000) / 1_000_000); 0 < life && life <= maxLife {
			return life, nil
		}
	}
	return 0, bad("%.40q is not a life from 1 month to %s, such as 4y or 36 months", text, maxLife)
}

func (l Life) String() string {
	count, unit := int64(l), " month"
	if l%12 == 0 {
		count, unit = count/12, " year"
	}
	if count != 1 {
		unit += "s"
	}
	return strconv.FormatInt(count, 10) + unit
}

// WriteOff returns the part of a price that so many milliseconds of the life use up.
func (l Life) WriteOff(price workload.Money, millis int64) workload.Money {
	return workload.Money(workload.MulDiv(int64(price), millis, int64(l)*meanMonth, workload.Up))
}

// Within returns the milliseconds of a window that belong to the life.
func (h *Hardware) Within(w workload.Window, set *Set) int64 {
	if from, dated := h.From.Begins(set.Zone()); dated {
		w.From = max(w.From, from)
		w.Until = min(w.Until, from+workload.Instant(h.Life)*meanMonth)
	}
	return max(int64(w.Until-w.From), 0)
}
