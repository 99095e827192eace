package books

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

func TestAServiceSumsItsReplicas(t *testing.T) {
	t.Parallel()
	b, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	hour := workload.InstantOf(midnight(20261101))
	sheet := &ledger.Sheet{At: hour + workload.HourMillis}
	for i, service := range []workload.ServiceID{"red/embed", "", "red/chat", "red/chat"} {
		sheet.Add(ledger.Key{Hour: hour, Day: 20261101, Job: workload.JobID(i + 1), Service: service, Dimensions: ledger.Dimensions{Use: workload.Training, Tenant: "red"}}, ledger.Sum{Millis: 1 << i})
	}
	b.Applied(1, sheet)
	for want, q := range map[string]Question{
		"[red red/chat] 12; [red red/embed] 1; ": {By: []Key{"tenant", "service"}},
		"[3] 4; [4] 8; ":                         {By: []Key{"job"}, Where: map[Key]string{"service": "red/chat"}},
		"[red] 15; ":                             {By: []Key{"tenant"}},
		"":                                       {Where: map[Key]string{"service": "red/none"}},
	} {
		q.From, q.To = 20261101, 20261101
		rows, err := b.Query(t.Context(), q)
		got := ""
		for _, r := range rows {
			got += fmt.Sprintf("%v %d; ", r.Keys, r.DeviceMillis)
		}
		if err != nil || got != want {
			t.Errorf("%+v: got %q, %v; want %q", q, got, err, want)
		}
	}
}
