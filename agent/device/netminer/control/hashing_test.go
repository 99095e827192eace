package control

import (
	"net"
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// One summary of a device that sleeps is no proof that it works: it is read whole then,
// and seen at rest at once.
func TestAGlanceTellsWhoWorks(t *testing.T) {
	t.Parallel()
	for rate, works := range map[string]bool{"0": false, "112000000": true} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { listener.Close() })
		go func() {
			for {
				conn, err := listener.Accept()
				if err != nil {
					return
				}
				conn.Read(make([]byte, 1024))
				conn.Write([]byte(`{"STATUS":[{"STATUS":"S","When":1,"Code":11,"Msg":"Summary","Description":"cgminer 4.9.2"}],"SUMMARY":[{"Elapsed":3600,"HS RT":` + rate + `,"MHS av":` + rate +
					`,"Power":60,"Power Limit":3472,"Power Mode":"Normal","Factory GHS":112000,"MAC":"02:00:00:00:00:01","Accepted":10}],"id":1}`))
				conn.Close()
			}
		}()
		at := listener.Addr().(*net.TCPAddr)
		m := NewMiner("127.0.0.1", Ports{RPC: at.Port}, Identity{Family: parse.Whatsminer}, Login{})
		if got := m.Hashing(t.Context()); got != works {
			t.Errorf("a rate of %s: works %v", rate, got)
		}
	}
}
