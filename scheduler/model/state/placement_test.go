package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// One agent has miners in several halls. Each counts in its own hall, and older servers get nothing
// that they cannot read.
func TestDevicesStandApartFromTheirNode(t *testing.T) {
	s := New()
	s.Apply(1, Command{Version: 2, Raise: &SchemaRaised{To: SchemaVersion}})
	devices := []workload.Device{{ID: "n1/0", UUID: "a"}, {ID: "n1/1", UUID: "b", Seat: workload.Seat{Address: "10.0.0.7", Hall: "east", Rack: "r4"}}, {ID: "n1/2", UUID: "c", Seat: workload.Seat{Address: "10.0.0.8"}}}
	c := Command{Version: 9, Node: &NodeRegistered{Node: "n1", Site: "s", Hall: "west", Rack: "r1", Devices: devices}}
	if c.Needs() != Version10 {
		t.Errorf("it needs version %d", c.Needs())
	}
	if err := s.Apply(2, c).Err(); err != nil {
		t.Fatal(err)
	}
	at := func(id workload.DeviceID) string {
		d := s.Devices.At(id)
		return string(d.Site) + "/" + string(d.Hall) + "/" + string(d.Rack)
	}
	if a, b, c := at("n1/0"), at("n1/1"), at("n1/2"); a != "s/west/r1" || b != "s/east/r4" || c != "s/west/r1" {
		t.Errorf("they stand at %s, %s and %s", a, b, c)
	}
	moved := devices[1]
	moved.Seat.Hall, moved.Seat.Rack = "north", ""
	if err := s.Apply(3, Command{Version: 9, Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{moved}}}).Err(); err != nil || at("n1/1") != "s/north/" {
		t.Errorf("after a move it stands at %s, %v", at("n1/1"), err)
	}
	old := New()
	old.Apply(1, Command{Version: 2, Raise: &SchemaRaised{To: Version4}})
	if got := old.LoggableDevices(devices); got[1].Seat != (workload.Seat{}) || got[1].UUID != "b" || devices[1].Seat.Hall != "east" {
		t.Errorf("an older server is told %+v", got)
	}
}
