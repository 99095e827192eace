package parse_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// TestOtherMakers has replies whose makers publish little, and what would
// mislead who does not know them.
func TestOtherMakers(t *testing.T) {
	const flux = "GCMiner-1.6.1"
	const alone = "by the words of its keys alone"
	for _, c := range []struct {
		name string
		want want
		body string
	}{
		{"iceriver, which writes units as letters", want{"IceRiver", "IceRiver KS5L", "stock image_1.0", 12_100_000_000_000, "rtpow", -1, 55_500, 2, 2, 2, "", "", "mining"},
			`{"error":0,"data":{"model":"none","firmver1":"BOOT_2_1","firmver2":"image_1.0","softver1":"ks5l_miner","mac":"02:00:00:00:00:01","host":"h","rtpow":"12.10T","avgpow":"11.98T","runtime":"02:11:50:21","unit":"G",` +
				`"powstate":true,"netstate":true,"fanstate":true,"tempstate":true,"fans":[3030,2970],"pools":[{"no":1,"addr":"stratum+tcp://a:1","user":"u","connect":true,"accepted":9,"rejected":1},{"no":2,"addr":"stratum+tcp://b:1","user":"u","connect":false}],` +
				`"boards":[{"no":1,"chipnum":48,"chipsuc":48,"rtpow":"6.1T","intmp":48,"outtmp":55.5,"pcbtemp":"48.0-55.5"},{"no":2,"chipnum":48,"chipsuc":47,"rtpow":"6.0T","intmp":48,"outtmp":55}]},"message":""}`},
		{"iceriver whose fans stand", want{"IceRiver", "IceRiver KS0", "stock KS0_miner", 100_000_000_000, "rtpow", -1, -1, 0, 0, 0, "", "", "mining"},
			`{"error":0,"data":{"firmver1":"KS0_miner","rtpow":"100","unit":"G","runtime":"00:00:50:21","fanstate":false,"fans":[],"boards":[],"pools":[]}}`},
		{"auradine address", want{"Auradine", "AT2880", "stock 2024.10.1", -1, "", -1, -1, 0, 0, 0, "", "", ""},
			minertest.Envelope(flux, `"IPReport":[{"IP":"10.0.0.8","HostName":"f","mac":"02:00:00:00:00:01","version":"2024.10.1","model":"AT2880","SerialNo":"SNA1"}]`)},
		{"auradine temperatures", want{"Auradine", "", "stock ", -1, "", -1, 71_500, 0, 0, 0, "", "", ""},
			minertest.Envelope(flux, `"Temperature":[{"ID":1,"BoardTemp":[60.1,61.1],"ChipTemp":[70.1,71.5],"AmbientTemp":30},{"ID":2,"BoardTemp":[60,61],"ChipTemp":[70,71]}]`)},
		{"auradine asleep", want{"Auradine", "", "stock ", -1, "", -1, -1, 0, 0, 0, "", "", "asleep"}, minertest.Envelope(flux, `"Mode":[{"Mode":"eco","Sleep":"on"}]`)},
		{"innosilicon boards", want{"Innosilicon", "", "stock ", -1, "", -1, 71_000, 0, 2, 0, "", "", ""},
			minertest.Envelope("innominer 4.11", `"STATS":[{"STATS":0,"ID":"HA0","Elapsed":7000,"ASC":0,"Num active chips":57,"Temp max":71.0,"Temp min":55.1},{"STATS":1,"ID":"HA1","Elapsed":7000,"ASC":1,"Num active chips":57,"Temp max":70.0,"Temp min":55.1}]`)},
		{"goldshell by its driver, on bfgminer", want{"Goldshell", "", "stock ", 26_300_000_000_000, "DEVS sum of 20s", -1, 61_000, 1, 1, 0, "", "", "mining"},
			minertest.Envelope("bfgminer 5.4.2", `"DEVS":[{"PGA":0,"Name":"KDAMINER","ID":0,"Enabled":"Y","Status":"Alive","Temperature":61.0,"MHS av":26000000.1,"MHS 20s":26300000,"fanspeed":"2500 rpm","Device Elapsed":7000}]`)},
		{"list of pools, of who knows whom", want{"", "", " ", -1, "", -1, -1, 0, 0, 2, "", "", ""},
			`[{"url":"stratum+tcp://a:1","active":true,"user":"u","pass":"x"},{"url":"stratum+tcp://b:1","active":false,"user":"u","pass":"x"}]`},
		{"marathon brief", want{"", "", "Marathon ", 142_100_000_000_000, "hashrate_realtime", 3030, -1, 0, 0, 0, "", "", "mining"},
			`{"elapsed":900,"hashrate_average":141.8,"hashrate_realtime":142.1,"hashrate_ideal":141000,"power_consumption_estimated":3030.2,"status":"Mining"}`},
		{"nobody's, with units in its keys", want{"", "", " ", 180_000_000_000_000, "hashrate_ghs", 3300, 65_100, 0, 0, 0, "", alone, "mining"},
			`{"mining-status":{"status":"Mining","mining_uptime_s":9000,"reboot_uptime_s":9100,"ideal_hashrate_ghs":181000,"hashrate_ghs":180000,"average_hashrate_ghs":179000.1,"power_usage_watts":3300,"power_target_watts":3400,"efficiency_jth":18.3,"average_asic_temp_c":65.1,"max_asic_temp_c":90}}`},
		{"nobody's, with units in its texts", want{"JASMINER", "JASMINER X4-1U", " ", 521_200_000, "rt", -1, 61_500, 0, 2, 0, "", alone, "mining"},
			`{"summary":{"chips":64,"miner":"JASMINER X4-1U","uptime":"2 Days 3 Hours","rt":"521.2 MH/s","avg":"520.1 MH/s"},"boards":{"board":[{"id":"1","temp":"60.5℃","rt":"261.1 MH/s"},{"id":"2","temp":"61.5℃","rt":"260.1 MH/s"}]}}`},
		{"nobody's, with the unit beside the figure", want{"", "", " ", 52_100_000_000_000, "hashrate", -1, -1, 0, 2, 0, "", alone, "mining"},
			`{"all":{"total_hash":{"Hash Rate":52.1,"Unit":"TH/s"},"chain":[{"ASC":0,"Hash Rate H":26000000000000},{"ASC":1,"Hash Rate H":26100000000000}],"power":3300}}`},
		{"maker that the model begins with", want{"VolcMiner", "VolcMiner D1", " 1.0.5", 15_012_000_000, "MHS 5s", -1, 60_000, 1, 1, 0, "", "", "mining"},
			minertest.Envelope("ccminer 2.3.3", `"STATS":[{"CGMiner":"4.11.1","Miner":"1.0.5","CompileTime":"x","Type":"VolcMiner D1"},{"STATS":0,"Elapsed":900,"MHS 5s":"15012","fan_num":1,"fan1":4000,"temp1":55,"temp2_1":60,"chain_acn1":120}]`)},
		{"elphapex, whose chips are in thousandths of a degree", want{"Elphapex", "DG1+", "stock x", 14_200_500_000, "rate_5s", -1, 72_500, 0, 1, 0, "", "", "mining"},
			`{"STATUS":{"STATUS":"S","Msg":"stats"},"INFO":{"miner_version":"x","type":"DG1+"},"STATS":[{"elapsed":9000,"rate_5s":14200.5,"rate_unit":"MH/s","chain":[{"index":0,"asic_num":204,"asic":"o","temp_pcb":["47","67"],"temp_chip":["55125","72500",""]}]}]}`},
		{"antminer whose chips are told by another field", want{"Antminer", "Antminer S19j Pro", "stock x", 104_000_000_000_000, "GHS 5s", -1, 71_000, 0, 1, 0, "", "", "mining"},
			antminer("Antminer S19j Pro", "GH", "104000", `,"temp2_1":71,"temp_pcb1":"51-49-65-66","temp_chip1":"0-0-0-0","chain_acn1":126`)},
		{"whatsminer of old, without modes", want{"Whatsminer", "", "stock ", 11_600_000_000_000, "MHS 5s", 2000, 75_000, 2, 0, 0, "", "", "mining"},
			minertest.Envelope("btminer", `"SUMMARY":[{"Elapsed":6000,"MHS av":11500000,"MHS 5s":11600000,"Fan Speed In":5000,"Fan Speed Out":4900,"Power":2000,"Temperature":75.0}]`)},
		{"whatsminer with a board that stands though it is alive", want{"Whatsminer", "", "stock ", 60_000_000_000_000, "DEVS sum of 5s", -1, 96_000, 0, 2, 0, "", "", "mining"},
			minertest.Envelope("btminer", `"DEVS":[{"ASC":0,"Status":"Alive","MHS 5s":60000000,"Effective Chips":148,"Chip Temp Max":96},{"ASC":1,"Status":"Alive","MHS 5s":0.0,"Effective Chips":0,"Chip Temp Max":0}]`)},
	} {
		t.Run(c.name, func(t *testing.T) { check(t, c.want, []byte(c.body)) })
	}
}

// TestWhatIsNoMiner is not read as one, though it tells a temperature.
func TestWhatIsNoMiner(t *testing.T) {
	for _, body := range []string{`{"temperature":20.5,"humidity":40}`, `{"name":"x","version":"1.0.0"}`, `{"data":{"Miner":{"stats":{"error":null}}}}`, `{"hashboards":[{"index":0,"hashrate_average":47000}]}`, `{"version":{"number":3}}`,
		`{"STATUS":"S","When":1,"Code":131,"Msg":"API command OK","Description":"btminer"}`} {
		if r, err := parse.Replies([]byte(body)); err == nil {
			t.Errorf("%s: %s", body, minertest.Dump(r))
		}
	}
}

// TestNames: what is no serial number would make one device of many.
func TestNames(t *testing.T) {
	for serial, want := range map[string]string{"80108d8c6880881c": "asic-80108d8c6880881c", "no miner id now": "asic-at-x", "00000000": "asic-at-x", "N/A": "asic-at-x"} {
		r, err := parse.Replies([]byte(antminer("Antminer S19", "GH", "95000", `,"miner_id":"`+serial+`"`)))
		if err != nil || r.UUID("x") != want {
			t.Errorf("%q: %s, %v, want %s", serial, r.UUID("x"), err, want)
		}
	}
}

// TestHealthOfBoards: one that stands beside others that hash is ill; a device
// that sleeps has chips, though none answers.
func TestHealthOfBoards(t *testing.T) {
	chains := func(mode, rate string) string {
		return `{"STATUS":{"STATUS":"S"},"INFO":{"miner_version":"x","type":"Antminer S21"},"STATS":[{"elapsed":900,"rate_5s":` + rate + `,"rate_avg":` + rate + `,"rate_unit":"GH/s","miner-mode":` + mode +
			`,"chain":[{"index":0,"rate_real":` + rate + `,"asic_num":0},{"index":1,"rate_real":0,"asic_num":0}]}]}`
	}
	for _, c := range []struct {
		body, note string
		chips      int64
	}{{chains("0", "100000"), "board 1 does not hash", 0}, {chains("1", "0"), "", -1}} {
		r, err := parse.Replies([]byte(c.body))
		if err != nil || r.Device("x").Note != c.note || r.Boards[1].Chips != c.chips {
			t.Errorf("%s: %q, %+v, %v", c.body, r.Device("x").Note, r.Boards, err)
		}
	}
}

// TestABoardsBlip: five seconds without a share are no dead board.
func TestABoardsBlip(t *testing.T) {
	for minute, want := range map[string]string{"900": "", "0": "board 1 does not hash"} {
		for _, rates := range []string{`"MHS av":900,"MHS 5s":0,"MHS 1m":` + minute, `"MHS 1m":` + minute + `,"MHS 5s":0,"MHS av":900`} {
			r, err := parse.Replies([]byte(minertest.Envelope("cgminer 4.12", `"DEVS":[{"ID":0,"Status":"Alive","MHS 5s":900,"MHS 1m":900,"MHS av":900},{"ID":1,"Status":"Alive",`+rates+`}]`)))
			if err != nil || r.Device("x").Note != want {
				t.Errorf("%s: %q, %v, want %q", rates, r.Device("x").Note, err, want)
			}
		}
	}
}

// TestPoolInUse: where a device does not say it, cgminer works for the first
// that is alive.
func TestPoolInUse(t *testing.T) {
	for body, want := range map[string]string{
		`{"URL":"a","Status":"Dead","Priority":0},{"URL":"c","Status":"Alive","Priority":2},{"URL":"b","Status":"Alive","Priority":1}`:            "b",
		`{"URL":"a","Status":"Alive","Priority":0,"Stratum Active":false},{"URL":"b","Status":"Alive","Priority":1,"Stratum Active":true}`:        "b",
		`{"URL":"a","Status":"Alive","Priority":0,"Stratum Active":false},{"URL":"b","Status":"Rejecting","Priority":1,"Stratum Active":"false"}`: "",
	} {
		r, err := parse.Replies([]byte(minertest.Envelope("cgminer 4.9.0", `"POOLS":[`+body+`]`)))
		if p, _ := r.ActivePool(); err != nil || p.URL != want {
			t.Errorf("%s: %q, %v, want %q", body, p.URL, err, want)
		}
	}
}
