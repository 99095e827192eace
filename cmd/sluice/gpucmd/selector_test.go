package gpucmd

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Resume finds an Override by its name, also one that an older release or the dashboard wrote.
func TestOverridesKeepTheirNames(t *testing.T) {
	for scope, want := range map[config.Scope]string{
		{Device: "n07/3"}: "device-n07-3",
		{Node: "n07"}:     "node-n07",
		{Site: "north", Hall: "tank", Model: "Antminer S21+"}: "group-north-tank-antminer-s21-plus",
		{Site: "north", Hall: "tank", Rack: "r1"}:             "group-north-tank-r1",
	} {
		if got := overrideName(scope); got != want {
			t.Errorf("%+v: got %q, want %q", scope, got, want)
		}
	}
}

func TestRacksOfAHallWithALongNameGetTwoOverrides(t *testing.T) {
	hall := workload.HallName(strings.Repeat("h", 60))
	one, two := overrideName(config.Scope{Site: "s", Hall: hall, Rack: "r1"}), overrideName(config.Scope{Site: "s", Hall: hall, Rack: "r2"})
	if one == two || !workload.ValidName(one) {
		t.Errorf("got %q and %q, want two valid names", one, two)
	}
}
