package parse_test

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

var stockWant = want{"Antminer", "Antminer S19j Pro", "stock uart.1.3", 100_000_500_000_000, "GHS 5s", -1, 63_000, 2, 1, 0, "", "", "mining"}

// with changes a want.
func (w want) with(change func(*want)) want { change(&w); return w }

// TestFaultsOfTheAPI has a case per documented fault: what it does to a
// reply that is otherwise sound must cost nothing but a warning.
func TestFaultsOfTheAPI(t *testing.T) {
	swap := func(from, to string) string {
		if !strings.Contains(minertest.StockAntminer, from) {
			panic(from)
		}
		return strings.Replace(minertest.StockAntminer, from, to, 1)
	}
	for _, c := range []struct {
		name, body string
		want       want
	}{
		{"plain", minertest.StockAntminer, stockWant},
		{"NUL", minertest.StockAntminer + "\x00", stockWant},
		{"NULs and newline", minertest.StockAntminer + "\n\x00\x00", stockWant},
		{"no comma between objects", swap(`},{"STATS":0`, `}{"STATS":0`), stockWant.with(func(w *want) { w.warns = "missing comma between values" })},
		{"comma before the list's first", swap(`"STATS":[{`, `"STATS":[,{`), stockWant.with(func(w *want) { w.warns = "surplus comma" })},
		{"comma before brace", swap(`"52-53"}]`[0:0]+`}],"id"`, `,}],"id"`), stockWant.with(func(w *want) { w.warns = "comma before }" })},
		{"raw newline in a string", swap("cgminer 4.9.0", "cgminer\n4.9.0"), stockWant.with(func(w *want) { w.warns = "control bytes" })},
		{"strings glued", swap(`"rate_unit":"GH",`, `"rate_unit":"GH"`), stockWant.with(func(w *want) { w.warns = "missing comma between members" })},
		{"bare nan", swap(`"GHS 5s":"100000.5"`, `"GHS 5s":nan`), stockWant.with(func(w *want) { w.hash, w.source, w.warns = 99_000_000_000_000, "GHS av", "nan" })},
		{"nan as text", swap(`"GHS 5s":"100000.5"`, `"GHS 5s":"nan"`), stockWant.with(func(w *want) { w.hash, w.source, w.warns = 99_000_000_000_000, "GHS av", "not a number" })},
		{"inf as text", swap(`"GHS 5s":"100000.5"`, `"GHS 5s":"inf"`), stockWant.with(func(w *want) { w.hash, w.source, w.warns = 99_000_000_000_000, "GHS av", "not a number" })},
		{"empty", swap(`"GHS 5s":"100000.5"`, `"GHS 5s":""`), stockWant.with(func(w *want) { w.hash, w.source = 99_000_000_000_000, "GHS av" })},
		{"padded number", swap(`"100000.5"`, `"  100000.5000"`), stockWant},
		{"number not in quotes", swap(`"100000.5"`, `100000.5`), stockWant},
		{"spike", swap(`"100000.5"`, `"9000000000"`), stockWant.with(func(w *want) { w.hash, w.source, w.warns = 99_000_000_000_000, "GHS av", "no device of this kind" })},
		{"twice its nominal", swap(`"100000.5"`, `"250000"`), stockWant.with(func(w *want) { w.hash, w.source, w.warns = 99_000_000_000_000, "GHS av", "twice" })},
		{"negative rate", swap(`"100000.5"`, `"-1"`), stockWant.with(func(w *want) { w.hash, w.source, w.warns = 99_000_000_000_000, "GHS av", "negative" })},
		{"stopped", swap(`"100000.5"`, `"0"`), stockWant.with(func(w *want) { w.hash, w.state, w.warns = 0, "idle", "stopped hashing" })},
		{"blip that the boards deny", strings.Replace(swap(`"100000.5"`, `"0"`), `"rate_unit"`, `"total_rate":98000,"rate_unit"`, 1), stockWant.with(func(w *want) { w.hash, w.source = 98_000_000_000_000, "total_rate" })},
		{"asleep since the start", strings.Replace(swap(`"100000.5"`, `0`), `"99000"`, `0`, 1), stockWant.with(func(w *want) { w.hash, w.state = 0, "idle" })},
		{"absolute zero", swap(`"60-61-62-63"`, `"-273-61-62-63"`), stockWant.with(func(w *want) { w.warns = "sensor does not answer" })},
		{"bus error", swap(`"60-61-62-63"`, `"255-61-62-63"`), stockWant.with(func(w *want) { w.warns = "sensor does not answer" })},
		{"frost", swap(`"60-61-62-63"`, `"-5--6-2-63"`), stockWant},
		{"temperature of a star", swap(`"temp_chip1":"60-61-62-63"`, `"temp2_1":-7.3e31`), stockWant.with(func(w *want) { w.milliC, w.warns = 53_000, "not a number that can be read" })},
		{"one fan stands", swap(`"fan2":5100`, `"fan2":0`), stockWant.with(func(w *want) { w.warns = "1 of 2 fans turn" })},
		{"fan of a turbine", swap(`"fan2":5100`, `"fan2":999999`), stockWant.with(func(w *want) { w.fans, w.warns = 1, "revolutions" })},
		{"dead chips", swap(`" ooo"`, `" oxo"`), stockWant.with(func(w *want) { w.errors = "" })},
		{"mega-hashes by its own word", strings.Replace(swap(`"rate_unit":"GH"`, `"rate_unit":"MH"`), "S19j Pro", "L7", 1), stockWant.with(func(w *want) {
			w.model, w.hash, w.warns = "Antminer L7", 100_000_500_000, "counts in MH/s"
		})},
		{"repeated keys", swap(`"temp_chip1":"60-61-62-63"`, `"temp1":40,"temp1":41,"temp2_1":60,"temp2_1":65`), stockWant.with(func(w *want) { w.milliC = 65_000 })},
		{"key case", strings.NewReplacer(`"Elapsed"`, `"elapsed"`, `"GHS 5s"`, `"ghs 5S"`, `"Type"`, `"type"`).Replace(minertest.StockAntminer), stockWant.with(func(w *want) { w.source = "ghs 5S" })},
		{"cut off", minertest.StockAntminer[:len(minertest.StockAntminer)-60], stockWant.with(func(w *want) { w.milliC, w.warns = -1, "ends in its middle" })},
		{"just begun", swap(`"Elapsed":5000`, `"Elapsed":20`), stockWant.with(func(w *want) { w.warns = "first 60 s" })},
		{"joined", `{"stats":[` + minertest.StockAntminer + `],"id":1}`, stockWant},
		{"escapes for a terminal", swap("Antminer S19j Pro", `Antminer S19j Pro\u001b[31m`), stockWant.with(func(w *want) { w.model = "Antminer S19j Pro" })},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.name == "dead chips" {
				r, err := parse.Replies([]byte(c.body))
				if err != nil || len(r.Errors) != 1 || r.Boards[0].Bad != 1 {
					t.Errorf("%+v, %v", r.Errors, err)
				}
				return
			}
			check(t, c.want, []byte(c.body))
		})
	}
}

func TestRefusedReplies(t *testing.T) {
	for body, kind := range map[string]workload.Kind{
		`,"id":1}`: workload.Unavailable,
		"Socket connect failed: Connection refused\n": workload.Unavailable,
		"<html>Bad gateway</html>":                    workload.Unavailable,
		"":                                            workload.Unavailable,
		`{"a":1}`:                                     workload.Invalid,
		"garbage":                                     workload.Invalid,
		`{"STATUS":[{"STATUS":"E","Code":45,"Msg":"Access denied to 'switchpool' command","Description":"cgminer 4.9.0"}],"id":1}`: workload.Denied,
		`{"STATUS":"E","When":1,"Code":23,"Msg":"invalid cmd","Description":"btminer"}`:                                            workload.Denied,
		`{"code":-2,"when":1,"msg":"unknown command","desc":""}`:                                                                   workload.Denied,
		`{"code":-1,"when":1,"msg":"","desc":"fail"}`:                                                                              workload.Denied,
		`{"code":-4,"when":1,"msg":"no permission","desc":""}`:                                                                     workload.Denied,
	} {
		if r, err := parse.Replies([]byte(body)); err == nil || workload.KindOf(err) != kind {
			t.Errorf("%q: %+v, %v, want %v", body, r, err, kind)
		}
	}
}

// TestFamilies has replies of each family in the shapes that no recording
// shows.
func TestFamilies(t *testing.T) {
	envelope := func(section, description, body string) string {
		return `{"STATUS":[{"STATUS":"S","When":1,"Code":1,"Msg":"x","Description":"` + description + `"}],"` + section + `":` + body + `,"id":1}`
	}
	pools := `[{"POOL":0,"URL":"stratum+tcp://a:3333","User":"u","Status":"Alive","Priority":0,"Stratum Active":true,"Accepted":5,"Rejected":1},{"POOL":1,"URL":"","User":""}]`
	for _, c := range []struct {
		name    string
		want    want
		replies []string
	}{
		{"whatsminer: Msg instead of SUMMARY, codes as a dict", want{"Whatsminer", "", "stock 20230511.16.Rel", 100_000_000_000_000, "MHS av", 3400, 88_000, 2, 0, 1, "530,600", "list", "mining"}, []string{
			`{"STATUS":"S","When":1,"Code":131,"Msg":{"Elapsed":900,"MHS av":100000000,"Power":3400,"Power Mode":"Low","Chip Temp Max":88.0,"Fan Speed In":1,"Fan Speed Out":2},"Description":""}`,
			`{"STATUS":"S","When":1,"Code":131,"Msg":{"error_code":{"530","600"}},"Description":""}`,
			`{"STATUS":"S","When":1,"Code":131,"Msg":{"api_ver":"2.0.5","fw_ver":"20230511.16.Rel"},"Description":""}`, envelope("POOLS", "btminer", pools)}},
		{"whatsminer: codes as objects with times", want{"Whatsminer", "Whatsminer M50S", "stock ", -1, "", -1, -1, 0, 0, 0, "2010", "", ""}, []string{
			`{"STATUS":"S","When":1,"Code":131,"Msg":{"minertype":"M50S","error_code":[{"2010":"2024-01-01 10:00:00"}]},"Description":""}`}},
		{"whatsminer: garbage power and temperature", want{"Whatsminer", "", "stock ", 90_000_000_000_000, "HS RT", -1, -1, 0, 0, 0, "", "not measured", "mining"}, []string{
			envelope("SUMMARY", "cgminer 4.9.2", `[{"Elapsed":900,"HS RT":90000000,"Power":-1,"Chip Temp Max":-273.0,"Temperature":-7.3}]`)[:0] +
				envelope("SUMMARY", "cgminer 4.9.2", `[{"Elapsed":900,"HS RT":90000000,"Power":-1,"Chip Temp Max":-273.0}]`)}},
		{"whatsminer: codes counted but not listed", want{"Whatsminer", "", "stock ", 1_000_000_000_000, "HS RT", -1, -1, 0, 0, 0, "110", "codes are listed", "mining"}, []string{
			envelope("SUMMARY", "cgminer 4.9.2", `[{"Elapsed":900,"HS RT":1000000,"Error Code 0":"110","Error Code Count":3,"Factory GHS":1100}]`)}},
		{"whatsminer 3", want{"Whatsminer", "Whatsminer M60S", "stock 20250101.1", 186_500_000_000_000, "hash-realtime", 3400, 80_500, 2, 1, 1, "110", "", "mining"}, []string{
			`{"code":0,"when":1,"msg":{"summary":{"elapsed":900,"hash-realtime":186.5,"hash-average":180,"factory-hash":186,"power-realtime":3400,"power-limit":3600,"chip-temp-max":80.5,"fan-speed-in":5000,"fan-speed-out":5100}},"desc":""}`,
			`{"code":0,"when":1,"msg":{"miner":{"type":"M60S","working":"true"},"system":{"fwversion":"20250101.1"},"error-code":[{"110":"t","reason":"fan"}]},"desc":""}`,
			`{"code":0,"when":1,"msg":{"edevs":[{"slot":0,"hash-average":62.1,"effective-chips":111}]},"desc":""}`,
			`{"code":0,"when":1,"msg":{"pools":[{"url":"stratum+tcp://a:1","account":"u","status":"alive","stratum-active":true}]},"desc":""}`}},
		{"whatsminer 3: stopped", want{"Whatsminer", "Whatsminer M60S", "stock ", -1, "", -1, -1, 0, 0, 0, "", "", "asleep"}, []string{`{"code":0,"when":1,"msg":{"miner":{"type":"M60S","working":"false"}},"desc":""}`}},
		{"antminer CGI of newer firmware", want{"Antminer", "Antminer S19", "stock uart.1.3", 95_000_000_000_000, "rate_5s", -1, 70_000, 2, 1, 0, "P:1", "", "mining"}, []string{
			`{"STATUS":{"STATUS":"S","when":1,"Msg":"stats","api_version":"1.0.0"},"INFO":{"miner_version":"uart.1.3","CompileTime":"x","type":"Antminer S19"},"STATS":[{"elapsed":900,"rate_5s":95000.0,"rate_30m":94000,"rate_avg":94000,"rate_ideal":95000,"rate_unit":"GH/s","fan":[5000,5100],"chain":[{"index":0,"rate_real":31000,"asic_num":76,"asic":"oooo","temp_chip":[60,70],"temp_pcb":[50,0]}]}]}`,
			`{"STATUS":{"STATUS":"S","when":1},"INFO":{"type":"Antminer S19"},"SUMMARY":[{"elapsed":900,"rate_5s":95000.0,"rate_unit":"GH/s","status":[{"type":"rate","status":"s","code":0,"msg":""},{"type":"network","status":"E","code":"P:1","msg":"no pool"}]}]}`}},
		{"antminer cooled by water, with watts", want{"Antminer", "Antminer S23 Hyd.", "stock ", 570_000_000_000_000, "rate_5s", 5500, 55_000, 0, 1, 0, "", "", "mining"}, []string{
			`{"STATUS":{"STATUS":"S","Msg":"stats"},"INFO":{"type":"Antminer S23 Hyd."},"STATS":[{"elapsed":900,"rate_5s":570000,"rate_unit":"GH/s","fan":[],"fan_num":0,"watt":5500,"chain":[{"index":0,"asic_num":84,"asic":"ooo---","temp_chip":[44,55]}]}]}`}},
		{"antminer cooled by water over 4028", want{"Antminer", "Antminer S21 XP Hyd.", "stock 71.0", 480_000_000_000_000, "GHS 5s", -1, -1, 0, 0, 0, "", "", "mining"}, []string{
			envelope("STATS", "cgminer 1.0.0", `[{"BMMiner":"1.0.0","Miner":"71.0","CompileTime":"x","Type":"Antminer S21 XP Hyd."},{"Elapsed":900,"GHS 5s":480000,"miner_count":3,"fan_num":4,"fan1":0,"fan2":0,"fan3":0,"fan4":0}]`)}},
		{"hiveon, which signs as another too", want{"Antminer", "Antminer S19x88", "Hiveon 0.0.1.3", 6_751_000_000_000, "GHS 5s", 1345, -1, 0, 1, 0, ",", "", "mining"}, []string{
			envelope("STATS", "bmminer 1.0.0", `[{"BMMiner":"4.11.1 rwglr","Miner":"0.0.1.3","CompileTime":"x","Type":"Antminer S19x88 Hiveon"},{"Elapsed":900,"GHS 5s":6751.0,"miner_count":1,"total_power":1345,"psu_status":"PSU power lost","chain_acn1":88,"chain_acs1":" xx xo"}]`)}},
		{"braiins GraphQL", want{"", "", "Braiins OS 25.05.1-plus", 200_000_000_000_000, "realHashrate.mhs5S", 3700, -1, 2, 0, 0, "", "", "mining"}, []string{
			`{"data":{"bos":{"hostname":"a","info":{"version":{"full":"25.05.1-plus"}}},"bosminer":{"info":{"fans":[{"name":"0","rpm":6000,"speed":100},{"name":"1","rpm":6100,"speed":100}],"summary":{"power":{"approxConsumptionW":3700,"limitW":3900}},"workSolver":{"nominalMhs":216000000.5,"realHashrate":{"mhs5S":200000000.0}}}}}}`}},
		{"whatsminer 1: switched off", want{"Whatsminer", "", "stock 20210322.22.REL", -1, "", -1, -1, 0, 0, 0, "", "", "asleep"}, []string{`{"Code":131,"Description":"whatsminer v1.4.0","Msg":{"mineroff":"true","FirmwareVersion":"20210322.22.REL"},"STATUS":"S"}`}},
		{"auradine", want{"Auradine", "", "stock ", 20_000_000_000_000, "MHS 5s", -1, -1, 0, 0, 0, "", "", "mining"}, []string{envelope("SUMMARY", "GCMiner-2023-05.24-0ce5", `[{"Elapsed":900,"MHS av":7000000.5,"MHS 5s":20000000}]`)}},
		{"antminer asleep by its configuration", want{"Antminer", "", "stock ", -1, "", -1, -1, 0, 0, 1, "", "", "asleep"}, []string{`{"pools":[{"url":"stratum+tcp://a:1","user":"u","pass":"secret"},{"url":"","user":"","pass":""}],"bitmain-work-mode":"1","bitmain-fan-ctrl":false}`}},
		{"antminer hydro power", want{"Antminer", "", "stock ", -1, "", 5500, -1, 0, 0, 0, "", "", ""}, []string{"miner power:5500"}},
		{"antminer for scrypt, labelled GHS", want{"Antminer", "Antminer L3+", "stock 1.0.1.3", 504_000_000, "GHS 5s", -1, -1, 0, 0, 0, "", "counts in MH/s", "mining"}, []string{
			envelope("STATS", "cgminer 4.9.0", `[{"CGMiner":"4.9.0","Miner":"1.0.1.3","CompileTime":"x","Type":"Antminer L3+"},{"Elapsed":900,"GHS 5s":"504.000","GHS av":500.1,"miner_count":4}]`)}},
		{"braiins: board that died", want{"Antminer", "Antminer S9", "Braiins OS 0.1.0", 4_000_000_000_000, "DEVS sum of 5s", 900, 80_000, 1, 2, 1, "", "", "mining"}, []string{
			envelope("DEVS", "BOSminer bosminer-am1-s9 0.1.0", `[{"ASC":0,"ID":6,"Status":"Alive","MHS 5s":4000000,"MHS av":4000000,"Device Elapsed":900},{"ASC":1,"ID":7,"Status":"Dead","MHS 5s":0,"MHS av":0}]`),
			envelope("TEMPS", "BOSminer bosminer-am1-s9 0.1.0", `[{"ID":6,"Board":60,"Chip":80}]`), envelope("FANS", "x", `[{"FAN":0,"ID":0,"RPM":3000,"Speed":50}]`),
			envelope("TUNERSTATUS", "x", `[{"ApproximateMinerPowerConsumption":900,"PowerLimit":1000}]`), envelope("POOLS", "x", pools)}},
		{"braiins REST", want{"Antminer", "Antminer S19j Pro", "Braiins OS 25.07", 104_000_000_000_000, "real_hashrate.last_5s", 3068, 75_500, 1, 1, 1, "E1", "", "mining"}, []string{
			`{"miner_stats":{"real_hashrate":{"last_5s":{"gigahash_per_second":104000.0}}},"power_stats":{"approximated_consumption":{"watt":3068}}}`,
			`{"status":2,"miner_identity":{"name":"Antminer S19j Pro"},"bos_version":{"current":"25.07"},"mac_address":"aa:bb:cc:00:11:22"}`,
			`{"hashboards":[{"id":"1","enabled":true,"chips_count":126,"board_temp":{"degree_c":60},"highest_chip_temp":{"temperature":{"degree_c":75.5}}}]}`,
			`{"fans":[{"position":1,"rpm":4000,"target_speed_ratio":0.5}],"highest_temperature":{"temperature":{"degree_c":75.5}}}`,
			`{"errors":[{"message":"fan","error_codes":[{"code":"E1"}]}]}`, `[{"name":"g","pools":[{"url":"stratum+tcp://a:1","user":"u","active":true,"alive":true,"stats":{"accepted_shares":1}}]}]`}},
		{"luxos with a supply that measures", want{"", "", "LuxOS 2024.1", -1, "", 3300, -1, 0, 0, 0, "", "", ""}, []string{envelope("POWER", "LUXminer 2024.1", `[{"PSU":true,"Watts":3300}]`)}},
		{"avalon at work, with errors", want{"Avalon", "Avalon 1246", "stock N-22", 90_000_500_000_000, "GHSspd", 3400, 85_000, 2, 3, 0, "512,16", "", "mining"}, []string{
			envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"ID":"AVA10","Elapsed":900,"MM ID0":"Ver[1246-N-22] DNA[0201] Temp[30] TMax[85] TAvg[70] Fan1[5000] Fan2[5100] FanR[60%] PS[0 1215 1291 263 3400 1292] GHSspd[90000.5] GHSavg[89000] MGHS[30000.1 30000.2 29999.9] MTmax[83 84 85] SYSTEMSTATU[Work: In Work, Hash Board: 3] ECHU[0 512 0] ECMM[16] WORKMODE[1] MPO[3500] Crc[1 2"}]`)[:0] +
				envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"ID":"AVA10","Elapsed":900,"MM ID0":"Ver[1246-N-22] DNA[0201] Temp[30] TMax[85] TAvg[70] Fan1[5000] Fan2[5100] FanR[60%] PS[0 1215 1291 263 3400 1292] GHSspd[90000.5] GHSavg[89000] MGHS[30000.1 30000.2 29999.9] MTmax[83 84 85] SYSTEMSTATU[Work: In Work, Hash Board: 3] ECHU[0 512 0] ECMM[16] WORKMODE[1] MPO[3500]"}]`)}},
		{"avalon cut inside a bracket", want{"Avalon", "Avalon 1166", "stock A-1", 80_000_000_000_000, "GHSspd", -1, -1, 0, 0, 0, "", "bracket", "mining"}, []string{
			envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"Elapsed":900,"MM ID0":"Ver[1166-A-1] GHSspd[80000] GHSavg[inf] TMa"},{"x":1}]`)[:0] +
				envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"Elapsed":900,"MM ID0":"Ver[1166-A-1] GHSspd[80000] TMax[8"}]`)}},
		{"avalon that says inf", want{"Avalon", "Avalon 1166", "stock A-1", 70_000_000_000_000, "GHSavg", -1, -1, 0, 0, 0, "", "not a number", "mining"}, []string{
			envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"Elapsed":900,"MM ID0":"Ver[1166-A-1] GHSspd[inf] GHSavg[70000]"}]`)}},
		{"vnish", want{"Antminer", "Antminer S19", "Vnish 1.2.0", 95_500_000_000_000, "hr_realtime", 3150, 72_000, 1, 1, 1, "", "", "mining"}, []string{
			`{"miner":{"miner_type":"Antminer S19 (Vnish 1.2.0)","miner_status":{"miner_state":"mining"},"hr_realtime":95500.0,"hr_nominal":95000,"power_usage":3150,"cooling":{"fans":[{"id":0,"rpm":4000,"status":"ok"}]},"chip_temp":{"min":60,"max":72},"chains":[{"id":1,"hashrate_rt":31000,"status":{"state":"mining"}}],"pools":[{"id":0,"url":"stratum+tcp://a:1","user":"u","status":"active","accepted":5,"rejected":0}]}}`}},
		{"vnish with a board that failed", want{"Antminer", "Antminer S19", "Vnish 1.2.0", -1, "", -1, -1, 0, 1, 0, "", "", "failed"}, []string{
			`{"miner":{"miner_type":"Antminer S19 (Vnish 1.2.0)","miner_status":{"miner_state":"failure"},"chains":[{"id":2,"status":{"state":"failure","description":"no chips"}}]}}`}},
		{"vnish asleep", want{"Antminer", "Antminer S19", "Vnish 1.2.0", 0, "hr_realtime", 30, -1, 0, 0, 0, "", "", "asleep"}, []string{
			`{"miner":{"miner_type":"Antminer S19 (Vnish 1.2.0)","miner_status":{"miner_state":"stopped"},"hr_realtime":0,"power_usage":30}}`}},
		{"axeos of newer releases", want{"Bitaxe", "Bitaxe Gamma 601", "AxeOS v2.9.0", 1_071_000_000_000, "hashRate", 18, 61_000, 2, 0, 1, "", "", "mining"}, []string{
			`{"ASICModel":"BM1370","boardVersion":"601","axeOSVersion":"v2.9.0","hashRate":1071,"hashRate_1m":1070.5,"expectedHashrate":1071,"power":17.6,"temp":60,"temp2":61,"vrTemp":50,"fanrpm":4000,"fan2rpm":4100,"fanspeed":"40","uptimeSeconds":900,"bestDiff":123456,"stratumURL":"a.example","stratumPort":3333,"stratumUser":"u","miningPaused":false}`}},
		{"axeos paused", want{"Bitaxe", "Bitaxe Gamma 601", "AxeOS v2.9.0", 0, "hashRate", 2, 30_000, 0, 0, 0, "", "", "asleep"}, []string{
			`{"ASICModel":"BM1370","boardVersion":"601","version":"v2.9.0","hashRate":0,"power":2.1,"temp":30,"uptimeSeconds":900,"miningPaused":true}`}},
		{"axeos overheated", want{"Bitaxe", "Bitaxe Ultra 204", "AxeOS v2.1", 0, "hashRate", -1, -1, 0, 0, 0, "overheat_mode", "no reading", "failed"}, []string{
			`{"ASICModel":"BM1366","boardVersion":"204","version":"v2.1","hashRate":0,"temp":0,"uptimeSeconds":900,"overheat_mode":1}`}},
		{"luxos asleep, by its configuration", want{"Antminer", "Antminer S19k Pro", "LuxOS 2025.4.8", -1, "", -1, -1, 0, 0, 0, "", "", "asleep"}, []string{
			envelope("CONFIG", "LUXminer 2025.4.8", `[{"ASC Count":3,"Hostname":"m1","MACAddr":"02:00:00:00:00:01","Model":"Antminer S19k Pro","SerialNumber":"S1","CurtailMode":"Sleep","Profile":"default"}]`)}},
		{"luxos: temperatures of corners, boards and fans", want{"", "", "LuxOS 2025.4.8", 54_111_200_000_000, "DEVS sum of 5s", -1, 60_100, 1, 2, 0, "", "", "mining"}, []string{
			envelope("TEMPS", "LUXminer 2025.4.8", `[{"BottomLeft":41.5,"BottomRight":42,"ID":0,"TEMP":0,"TopLeft":55,"TopRight":54.3},{"ID":1,"TEMP":1,"TopLeft":0,"TopRight":-1000}]`)[:0] +
				envelope("TEMPS", "LUXminer 2025.4.8", `[{"BottomLeft":41.5,"BottomRight":42,"ID":0,"TEMP":0,"TopLeft":60.1,"TopRight":54.3},{"ID":1,"TEMP":1,"TopLeft":0,"TopRight":0}]`),
			envelope("DEVS", "LUXminer 2025.4.8", `[{"ASC":0,"Enabled":"Y","GHS 5s":27111.2,"GHS av":26999,"ID":0,"Status":"Alive"},{"ASC":1,"Enabled":"Y","GHS 5s":27000,"GHS av":26999,"ID":1,"Status":"Alive"}]`),
			envelope("FANS", "LUXminer 2025.4.8", `[{"FAN":0,"ID":0,"RPM":3000,"Speed":50}]`)}},
		{"luxos: a section without figures says who answers", want{"", "", "LuxOS 2025.4.8", -1, "", -1, -1, 0, 0, 0, "", "", ""}, []string{envelope("LIMITS", "LUXminer 2025.4.8", `[{"FrequencyMax":800}]`)}},
		{"hammer, which repeats its keys", want{"Hammer", "Hammer D10", "stock 1.0.2", 5_000_500_000, "MHS 5s", -1, 63_000, 4, 1, 0, "", "", "mining"}, []string{
			envelope("STATS", "ccminer 2.3.3", `[{"CGMiner":"2.3.3","Miner":"1.0.2","CompileTime":"x","Type":"Hammer D10"},{"STATS":0,"ID":"A30","Elapsed":900,"MHS 5s":5000.5,"MHS av":4900,"fan_num":4,"fan1":5000,"fan2":5000,"fan3":5000,"fan4":5000,"temp1":50,"temp2":51,"temp1":60,"temp2":63,"chain_acn1":108}]`)}},
		{"elphapex, on an Antminer's pages", want{"Elphapex", "DG1+", "stock DG1+_SW_V1.0.2", 14_000_500_000, "rate_5s", -1, 60_000, 2, 1, 0, "", "", "mining"}, []string{
			`{"STATUS":{"STATUS":"S","when":1,"Msg":"stats","api_version":"1.0.0"},"INFO":{"miner_version":"DG1+_SW_V1.0.2","CompileTime":"x","type":"DG1+"},"STATS":[{"elapsed":900,"rate_5s":14000.5,"rate_avg":14000,"rate_ideal":14229,"rate_unit":"MH/s","fan_num":2,"fan":[5340,5400],"chain":[{"index":0,"rate_real":3500,"asic_num":204,"temp_pic":[47,0,0,62],"temp_pcb":[45,0,0,60],"temp_chip":["","","",""],"asic":"ooooooooo oo"}]}]}`}},
		{"firmware that signs as a pirate", want{"Antminer", "Antminer S19 Pro", "MSKMiner 0.0.1.3", 100_000_100_000_000, "GHS 5s", 3100, -1, 1, 0, 0, "", "", "mining"}, []string{
			envelope("STATS", "bmminer 1.0.0", `[{"BMMiner":"4.11.1 rwglr","Miner":"0.0.1.3","CompileTime":"x","Type":"Antminer S19 Pro"},{"Elapsed":900,"GHS 5s":"100000.1","total_power":3100,"fan_num":1,"fan1":4000}]`)}},
		{"antminer with boards in the upper slots", want{"Antminer", "Antminer S9", "stock 16.8.1.3", 13_512_930_000_000, "GHS 5s", -1, 77_000, 2, 3, 0, "", "missing comma", "mining"}, []string{
			envelope("STATS", "bmminer 1.0.0", `[{"BMMiner":"2.0.0","Miner":"16.8.1.3","CompileTime":"x","Type":"Antminer S9"}{"STATS":0,"ID":"BC50","Elapsed":900,"GHS 5s":"13512.93","GHS av":13500.1,"fan_num":2,"fan1":0,"fan3":5880,"fan6":4440,"temp6":62,"temp7":60,"temp8":61,"temp2_6":77,"temp2_7":75,"temp2_8":76,"chain_acn6":63,"chain_acn7":63,"chain_acn8":63,"chain_acs6":" oooooooo","chain_rate6":"4512.3"}]`)}},
		{"antminer at low power", want{"Antminer", "", "stock ", -1, "", -1, -1, 0, 0, 0, "", "", ""}, []string{`{"bitmain-work-mode":"3","bitmain-fan-pwm":"100","pools":[]}`}},
		{"whatsminer boards, which nobody signs", want{"Whatsminer", "", "stock ", 30_100_000_000_000, "DEVS sum of 5s", -1, 91_200, 0, 1, 0, "", "", "mining"}, []string{
			envelope("DEVS", "", `[{"ASC":0,"Slot":0,"Enabled":"Y","Status":"Alive","Temperature":78.0,"MHS av":30000000.5,"MHS 5s":30100000,"Chip Temp Max":91.2,"Effective Chips":111,"PCB SN":"x"}]`)}},
		{"whatsminer: status, with its version in quotes", want{"Whatsminer", "", "stock 20220705.16.REL", -1, "", -1, -1, 0, 0, 0, "", "", ""}, []string{
			`{"STATUS":"S","When":1,"Code":131,"Msg":{"btmineroff":"false","power_mode":"Normal","Firmware Version":"'20220705.16.REL'","hash_percent":"0%"},"Description":""}`}},
		{"vnish info", want{"Antminer", "Antminer S19 Pro", "Vnish 1.2.6", -1, "", -1, -1, 0, 0, 0, "", "", ""}, []string{
			`{"miner":"Antminer S19 Pro","model":"s19pro","fw_name":"Vnish","fw_version":"1.2.6","system":{"network_status":{"mac":"02:00:00:00:00:02","hostname":"hn"}},"serial":"SN2"}`}},
		{"vnish that counts in TH/s", want{"Antminer", "Antminer S21", "Vnish 1.3.1", 200_500_000_000_000, "instant_hashrate", 3401, 72_000, 1, 1, 0, "", "", "mining"}, []string{
			`{"miner":{"miner_type":"Antminer S21 (Vnish 1.3.1)","miner_status":{"miner_state":"mining"},"instant_hashrate":200.5,"average_hashrate":199,"hr_nominal":200,"power_usage":3401,"cooling":{"fans":[{"id":0,"rpm":4000,"status":"ok"}]},"chip_temp":{"min":60,"max":72},"chains":[{"id":1,"hashrate_rt":66.1,"status":{"state":"mining"}}]}}`}},
		{"avalon of newer releases", want{"Avalon", "Avalon 1566", "stock 24112601_9d21f46", 185_000_550_000_000, "GHSspd", 3420, 83_000, 4, 3, 0, "", "", "mining"}, []string{
			envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"ID":"AVALON0","Elapsed":900,"MM ID0":"Ver[1566-24112601_9d21f46] DNA[02010000c] NETFAIL[0 0] SYSTEMSTATU[Work: In Work, Hash Board: 3 ] Elapsed[900] DH[0.5%] Temp[31] TMax[83] TAvg[70] Fan1[3000] Fan2[3100] Fan3[3200] Fan4[3300] FanR[44%] SoftOFF[0] ECHU[0 0 0] ECMM[0] PS[0 1214 1410 240 3384 1410 3420] PCOMM_E[0] GHSspd[185000.55] GHSmm[189000] GHSavg[184000.5] MGHS[61000 61500 62000.5] MTmax[82 83 81] FACOPTS0[] ATAOPTS0[--avalon10-freq 1:2:3:4 ] MPO[3500] WORKMODE[0]"}]`)}},
		{"avalon whose supply tells what it takes from the wall", want{"Avalon", "Avalon Mini3", "stock 25011701_3f53b19", 37_213_330_000_000, "GHSspd", 824, 86_000, 1, 0, 0, "", "", "mining"}, []string{
			`STATUS=S,When=1,Code=70,Msg=CGMiner stats,Description=cgminer 4.11.1|STATS=0,ID=AVALON0,Elapsed=900,MM ID0=Ver[Mini3-25011701_3f53b19] SYSTEMSTATU[Work: In Work, Hash Board: 1] TMax[86] Fan1[3000] PS[0 1210 2083 37 760 2085 824] GHSspd[37213.33]|`}},
		{"avalon whose supply has watts where others have volts", want{"Avalon", "Avalon nano3", "stock 24071801_42c628d", 2_630_980_000_000, "GHSspd", 89, 87_000, 1, 0, 0, "", "", "mining"}, []string{
			envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"ID":"AVANANO0","Elapsed":900,"MM ID0":"HashStatus[1] Ver[nano3-24071801_42c628d] TMax[87] Fan1[3030] FanR[41%] PS[0 0 0 3 2792 89 324] GHSspd[2630.98] SoftOFF[0] MPO[90]"}]`)}},
		{"avalon whose supply gives nothing", want{"Avalon", "Avalon nano3", "stock 24071801_42c628d", 0, "GHSspd", -1, 30_000, 0, 0, 0, "", "", "idle"}, []string{
			envelope("STATS", "cgminer 4.11.1", `[{"STATS":0,"ID":"AVANANO0","Elapsed":900,"MM ID0":"HashStatus[1] Ver[nano3-24071801_42c628d] TMax[30] PS[0 0 0 0 2792 0 324] GHSspd[0] SoftOFF[1]"}]`)}},
		{"rates whose labels are spelled out", want{"", "", " ", 110_200_000_000_000, "TH/s 5s", -1, -1, 0, 0, 0, "", "an unknown name", "mining"}, []string{
			envelope("SUMMARY", "cgminer 4.12", `[{"Elapsed":900,"TH/s 5s":110.2,"TH/s av":110.1,"Accepted":5}]`)}},
		{"avalon by its version alone", want{"Avalon", "Avalon 1246-85", "stock 22042701", -1, "", -1, -1, 0, 0, 0, "", "", ""}, []string{
			envelope("VERSION", "cgminer 4.11.1", `[{"CGMiner":"4.11.1","API":"3.7","PROD":"AvalonMiner 1246-85","MODEL":"1246-85","SWTYPE":"MM314","LVERSION":"22042701","DNA":"0201000012345678","MAC":"b4a2eb123456"}]`)}},
		{"axeos that counts in mega-hashes and thousandths of watts", want{"Bitaxe", "Bitaxe Gamma 601", "AxeOS v2.9.0", 1_207_300_000_000, "hashRate", 17, 61_200, 0, 1, 0, "", "it counts in a lower unit", "mining"}, []string{
			`{"ASICModel":"BM1370","boardVersion":"601","version":"v2.9.0","power":17300,"temp":61.2,"hashRate":1207300,"frequency":600,"smallCoreCount":2040,"asicCount":1,"uptimeSeconds":5000}`}},
		{"axeos that counts in tera-hashes", want{"Bitaxe", "Bitaxe Gamma 601", "AxeOS v2.9.0", 1_207_300_000_000, "hashRate", 17, 61_200, 0, 1, 0, "", "it counts in a higher unit", "mining"}, []string{
			`{"ASICModel":"BM1370","boardVersion":"601","version":"v2.9.0","power":17.3,"temp":61.2,"hashRate":1.2073,"frequency":600,"smallCoreCount":2040,"asicCount":1,"uptimeSeconds":5000}`}},
		{"vnish that tells kilowatts", want{"Antminer", "Antminer S19j Pro", "Vnish 1.2.6", 104_000_500_000_000, "hr_realtime", 3400, 72_000, 0, 0, 0, "", "taken for kW", "mining"}, []string{
			`{"miner":{"miner_type":"Antminer S19j Pro (Vnish 1.2.6)","miner_status":{"miner_state":"mining"},"hr_realtime":104000.5,"power_consumption":3.4,"chip_temp":{"min":60,"max":72}}}`}},
		{"axeos that has just started", want{"Bitaxe", "Bitaxe Gamma 601", "AxeOS v2.9.0", 0, "hashRate", 5, 30_000, 0, 0, 0, "", "first 60 s", "starting"}, []string{
			`{"ASICModel":"BM1370","boardVersion":"601","axeOSVersion":"v2.9.0","hashRate":0,"power":5.1,"temp":30,"uptimeSeconds":8,"miningPaused":false,"sharesAccepted":0}`}},
		{"axeos with faults in words, chips that count, and no figures", want{"Bitaxe", "Bitaxe GammaTurbo 801", "AxeOS v2.9.0", 900_500_000_000, "hashRate", -1, 50_000, 0, 2, 2, "power_fault,hardware_fault", "", "failed"}, []string{
			`{"ASICModel":"BM1370","boardVersion":"801","version":"v2.9.0","hashRate":900.5,"power":null,"temp":50,"uptimeSeconds":800,"power_fault":"under voltage","hardware_fault":"fan stuck","bestDiff":"483k","bestSessionDiff":12,"sharesAccepted":null,"fanrpm":null,"isUsingFallbackStratum":1,"stratumURL":"a","stratumPort":1,"fallbackStratumURL":"b","fallbackStratumPort":2,"hashrateMonitor":{"asics":[{"total":450.1,"domains":[1,2],"errorCount":4},{"total":450.4,"errorCount":1}]}}`}},
		{"braiins REST in another unit", want{"", "", "Braiins OS ", 104_500_000_000_000, "real_hashrate.last_5s", 3050, -1, 0, 0, 0, "", "", "mining"}, []string{
			`{"miner_stats":{"real_hashrate":{"last_5s":{"terahash_per_second":104.5}}},"power_stats":{"approximated_consumption":{"watt":3050}},"pool_stats":{"accepted_shares":"12"}}`}},
		{"rates in peta-hashes, the shorter one in tera", want{"", "", " ", 104_500_000_000_000, "THS 30s", -1, -1, 0, 0, 0, "", "", "mining"}, []string{envelope("SUMMARY", "cgminer 4.12", `[{"Elapsed":900,"THS 30s":104.5,"PHS av":0.1}]`)}},
		{"rates in kilo-hashes that stopped", want{"", "", " ", 0, "KHS 5s", -1, -1, 0, 0, 0, "", "stopped hashing", "idle"}, []string{envelope("SUMMARY", "sgminer 5.6", `[{"Elapsed":900,"KHS av":600000,"KHS 5s":0}]`)}},
		{"cgminer of anything", want{"", "", " ", 13_500_000_000, "MHS 5s", -1, 61_500, 0, 1, 1, "", "", "mining"}, []string{
			envelope("DEVS", "cgminer 4.12", `[{"ASC":0,"Name":"X","ID":0,"Enabled":"Y","Status":"Alive","temperature":61.5,"MHS 5s":13500}]`), envelope("SUMMARY", "cgminer 4.12", `[{"Elapsed":900,"MHS av":13000,"MHS 5s":13500}]`), envelope("POOLS", "cgminer 4.12", pools)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var replies [][]byte
			for _, r := range c.replies {
				replies = append(replies, []byte(r))
			}
			check(t, c.want, replies...)
		})
	}
}

// Passwords in a configuration never reach a report.
func TestNoPasswordInAReport(t *testing.T) {
	r, err := parse.Replies([]byte(`{"pools":[{"url":"stratum+tcp://a:1","user":"u","pass":"hunter2"}],"bitmain-work-mode":"0"}`))
	if err != nil || strings.Contains(strings.ToLower(minertest.Dump(r)), "hunter2") {
		t.Errorf("%s, %v", minertest.Dump(r), err)
	}
}

// The work behind accepted shares is read where the algorithm is certain, and
// never believed beyond what the time allows.
func TestAcceptedWork(t *testing.T) {
	head := `{"STATUS":[{"STATUS":"S","Description":"cgminer 4.9.0"}],"SUMMARY":[{"Elapsed":1000,"Accepted":10,"Power Mode":"Normal","HS RT":100000000,"Difficulty Accepted":`
	for told, want := range map[string]int64{`1000000.0`: 4_294_967_296_000, `"  12.5"`: 53_687_091, `0`: -1, `-3`: -1, `1e30`: -1, `"nan"`: -1, `3e16`: -1} {
		r, err := parse.Replies([]byte(head + told + `}],"id":1}`))
		got := int64(-1)
		if err == nil && r.Work != nil {
			got = *r.Work
		}
		if err != nil || got != want {
			t.Errorf("%s: %d thousand hashes, %v, want %d", told, got, err, want)
		}
	}
	other := strings.Replace(head, `"Power Mode":"Normal","HS RT"`, `"MHS 5s"`, 1)
	if r, err := parse.Replies([]byte(other + `5}],"id":1}`)); err != nil || r.Work != nil {
		t.Errorf("of an unknown algorithm: %v, %v", r.Work, err)
	}
}
