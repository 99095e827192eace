package parse_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAStoppedFanIsNamed(t *testing.T) {
	antminer := func(fields string) string {
		return minertest.Envelope("bmminer", `"STATS":[{"BMMiner":"1","Type":"Antminer S19"},{"Elapsed":9000,`+fields+`}]`)
	}
	whatsminer := func(fields string) string {
		return minertest.Envelope("btminer", `"SUMMARY":[{"Elapsed":9000,"MHS av":0,"HS RT":0,`+fields+`}]`)
	}
	for reply, want := range map[string]string{
		antminer(`"GHS 5s":0,"fan_num":4,"fan1":0,"fan2":4800,"fan3":4700,"fan4":4700`): "fan 1 stands still",
		antminer(`"GHS 5s":0,"fan_num":4,"fan1":4800,"fan2":0,"fan3":4700,"fan4":0`):    "fans 2 and 4 stand still",
		antminer(`"GHS 5s":0,"fan_num":2,"fan1":0,"fan5":0,"fan6":4700`):                "no speed from 1 of its 2 fans",
		antminer(`"GHS 5s":0,"fan_num":2,"fan1":0,"fan5":4800,"fan6":4700`):             "",
		antminer(`"GHS 5s":0,"fan_num":2,"fan1":0,"fan2":0`):                            "",
		antminer(`"GHS 5s":95000,"fan_num":2,"fan1":0,"fan2":4800`):                     "",
		whatsminer(`"Fan Speed In":0,"Fan Speed Out":5300`):                             "the intake fan stands still",
		whatsminer(`"Fan Speed In":5400,"Fan Speed Out":5300,"Power Fanspeed":0`):       "",
	} {
		r, err := parse.Replies([]byte(reply))
		expect.NoError(t, err)
		expect.Equal(t, reply, r.Sample(1).FanFault, want)
	}
}

func TestAHashingMinerReportsItsSlowestFanAndAStoppedOne(t *testing.T) {
	for fields, want := range map[string][]any{
		`"fan_num":2,"fan1":5100,"fan2":4800`:          {int64(4800), false},
		`"fan_num":2,"fan1":0,"fan2":4800`:             {int64(4800), true},
		`"fan_num":2,"fan1":0,"fan5":4800,"fan6":4700`: {int64(4700), false},
		`"fan_num":2,"fan1":0,"fan2":0`:                {int64(0), false}, // It is cooled by liquid.
	} {
		stats := `"STATS":[{"BMMiner":"1","Type":"Antminer S19"},{"Elapsed":9000,"GHS 5s":95000,` + fields + `}]`
		r, err := parse.Replies([]byte(minertest.Envelope("bmminer", stats)))
		expect.NoError(t, err)
		s := r.Sample(1)
		expect.Equal(t, fields, []any{s.FanRPM, s.FanStopped}, want)
	}
}
