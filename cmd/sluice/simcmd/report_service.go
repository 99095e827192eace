package simcmd

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// simService is the result of an extra simulation that includes the service of --service. No other figure
// of the report includes that service.
type simService struct {
	Name string `json:"name"`
	// Adds is the net income with the service minus the net income without it.
	Adds         simAmount      `json:"adds"`
	Pay          workload.Money `json:"pay"`
	ServedPPM    workload.PPM   `json:"served_ppm"`
	ReplicaHours int64          `json:"replica_hours"`
	MostReady    int            `json:"most_ready"`
	Changes      int            `json:"changes"`
	Hall         simResult      `json:"hall"`
}

// addServiceToReport adds the service's figures, notes and assumptions to a report.
func (c *comparison) addServiceToReport(r *simReport) {
	if c.withService == nil {
		return
	}
	o, adds := c.withService.Service, c.withService.Net()-r.Net
	r.Service = &simService{Name: c.Service.Spec.Job.Name, Adds: simAmount{Amount: adds, PerYear: replay.PerYear(adds, r.Hours)}, Pay: o.Pay,
		ServedPPM: o.Served(), ReplicaHours: o.ReadyMillis / workload.HourMillis, MostReady: o.MostReady, Changes: o.Changes, Hall: summarizeOutcome(c.withService)}
	if o.Waited.Code != "" {
		r.Notes = append(r.Notes, "a wanted replica had to wait: "+o.Waited.Sentence(r.Currency))
	}
	r.Assumptions = append(r.Assumptions,
		"the service has a play of its own, and counts in no other figure",
		"a replica pays its bid for each GPU-hour, also while it is empty; it starts without loading time and drains at once",
		"demand is served as far as the ready replicas can carry it; the rest does not come back later")
}

// describeServiceGain returns a sentence on how the service changes the yearly net income, or "" if there is no service.
func (r simReport) describeServiceGain() string {
	if r.Service == nil {
		return ""
	}
	if year := r.Service.Adds.PerYear; year < 0 {
		return fmt.Sprintf("The service %s would lower the net by %s %s a year.", r.Service.Name, display.Cents(-year), r.Currency)
	}
	return fmt.Sprintf("The service %s would add %s %s a year to the net.", r.Service.Name, display.Cents(r.Service.Adds.PerYear), r.Currency)
}

func (r simReport) serviceTable() table {
	s := r.Service
	return table{Title: "The service in the hours played",
		Head: []string{"SERVICE", "ADDS " + r.Currency, "PAYS", "DEMAND SERVED", "REPLICA-HOURS", "MOST REPLICAS", "CHANGES"},
		Rows: [][]string{{s.Name, formatSignedMoney(s.Adds.Amount), display.Cents(s.Pay), fmt.Sprintf("%.1f %%", float64(s.ServedPPM/1000)/10),
			fmt.Sprint(s.ReplicaHours), fmt.Sprint(s.MostReady), fmt.Sprint(s.Changes)}}}
}
