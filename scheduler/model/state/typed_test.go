package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestTypedFieldsWaitForVersion12(t *testing.T) {
	for version, want := range map[int]bool{Version11: false, Version12: true} {
		c, job := busyNode(t, version)

		spec := c.s.Jobs.At(job).Spec
		spec.Gang.GPUs, spec.Gang.PerNode = 64, 0
		field, _ := workload.FieldOf(c.try(Command{Submit: &JobSubmitted{Spec: spec}}).Err())

		c.exits(job, "n1/1", 1)
		attempt := c.s.Jobs.At(job).Attempts[0]
		if got := attempt.FailedOn(); got != "n1" {
			t.Fatalf("version %d: got a failure on node %q, want n1", version, got)
		}
		for i := range attempt.Reason.Figures {
			attempt.Reason.Figures[i].Name = "reworded"
		}

		drivers := c.s.LoggableDrivers([]workload.DriverStatus{{Isolation: workload.Isolation{OwnAccounts: true}}})
		for name, got := range map[string]bool{
			"the field of a refusal":  field == "gang.gpus",
			"the node of a failure":   attempt.FailedOn() == "n1",
			"the isolation of a node": drivers[0].Isolation.OwnAccounts,
			"the partition of a GPU":  c.s.LoggableDevices([]workload.Device{{Partitioned: true}})[0].Partitioned,
			"the card of a GPU":       c.s.LoggableDevices([]workload.Device{{Card: workload.Card{BusID: "00000000:18:00.0"}}})[0].Card.BusID != "",
		} {
			if got != want {
				t.Errorf("version %d: %s is typed: got %t, want %t", version, name, got, want)
			}
		}
	}
}
