package stratum_test

import (
	"encoding/json"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/mining/stratum"
)

func TestAPoolNeedNotAnswerConfigureFirst(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ result, mask string }{
		"never":            {},
		"late with a mask": {`{"version-rolling":true,"version-rolling.mask":"00ffe000"}`, "00ffe000"},
		"a short mask":     {`{"version-rolling":true,"version-rolling.mask":"0xffe000"}`, "00ffe000"},
		"late with false":  {"false", ""},
	} {
		pool := listen(t, func(conn net.Conn) {
			defer conn.Close()
			answer := func(id json.RawMessage, result string) {
				fmt.Fprintf(conn, `{"id":%s,"result":%s,"error":null}`+"\n", id, result)
			}
			var configure json.RawMessage
			for r := stratum.NewReader(conn, stratum.MaxLine); ; {
				m, err := r.Read()
				if err != nil {
					return
				}
				switch m.Method {
				case "mining.configure":
					configure = m.ID
				case "mining.subscribe":
					answer(m.ID, `[[],"0800",4]`)
					fmt.Fprintf(conn, `{"id":null,"method":"mining.notify","params":["1","%064d","01","02",[],"20000000","1703a30c","685468d7",true]}`+"\n", 0)
					if c.result != "" {
						answer(configure, c.result)
					}
				default:
					answer(m.ID, "true")
				}
			}
		})
		got, err := stratum.Check(t.Context(), stratum.CheckConfig{Endpoint: pool, User: "w", Limit: time.Minute})
		if err != nil || got.Protocol != "" || got.VersionMask != c.mask {
			t.Errorf("%s: got %+v, %v, want the mask %q", name, got, err, c.mask)
		}
	}
}
