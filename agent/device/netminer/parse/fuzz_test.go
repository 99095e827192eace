package parse_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// FuzzReply: whatever a device sends, no figure leaves its range.
func FuzzReply(f *testing.F) {
	for _, s := range []string{minertest.StockAntminer, `{"STATUS":"S","Msg":{"Power":-1,"error_code":{"1","2"}}}`, `{"code":0,"msg":{"summary":{"hash-realtime":1e9}}}`,
		`{"STATUS":[{"STATUS":"S"}],"STATS":[{"MM ID0":"Ver[Q-1] PS[0 1 2 3 4] PVT_T0[1 2] GHSspd[1"}]}`, `{"miner":{"chains":[{"id":1}]}}`, `{"ASICModel":"BM1370","hashRate":1e300,"frequency":1}`,
		`[{"pools":[{"url":"a"}]}]`, `{"hashboards":[{}],"errors":[{}]}`, `{"STATUS":[],"DEVS":[{"ID":1e9,"MHS 5s":"x"}],"FANS":[{"RPM":-1}],"TEMPS":[{"Chip":1e99}],"POOLS":[{"URL":"x"}]}`, "miner power:99999999",
		`{"data":{"rtpow":"1.5T","runtime":"1:2:3:4","boards":[{"no":1,"chipnum":2,"chipsuc":1,"rtpow":"1T","pcbtemp":"1-2"}],"fans":[1]}}`, `{"a":{"hashrate_ths":1,"unit":"GH/s","temps":[1,2],"b":[{"id":1,"rt":"5 MH/s","rpm":2},{"power":"3 kW"}]}}`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		r, err := parse.Replies(body)
		if err != nil {
			return
		}
		s := r.Sample(1)
		if s.Watts < -1 || s.Watts > 30_000 || s.MilliC < -1 || s.MilliC > 150_000 || s.Hashrate < -1 || s.Hashrate > 2e18 {
			t.Errorf("%+v", s)
		}
		if len(r.Boards) > 64 || len(r.Fans) > 96 || len(r.Pools) > 70 || len(r.Errors) > 64 || len(r.Warnings) > 64 || len(r.Temperatures) > 256 {
			t.Errorf("%d boards, %d fans, %d pools, %d errors, %d warnings", len(r.Boards), len(r.Fans), len(r.Pools), len(r.Errors), len(r.Warnings))
		}
		if d := r.Device("192.0.2.1"); d.UUID == "" || d.Model == "" {
			t.Errorf("%+v", d)
		}
	})
}
