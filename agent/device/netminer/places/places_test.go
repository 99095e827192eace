package places

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/workload"
)

func parseText(text string) (fleet.Places, error) {
	rows, lines, err := tabular.ReadRows("places.csv", []byte(text))
	if err != nil {
		return fleet.Places{}, err
	}
	return Parse("places.csv", rows, lines)
}

// Lists of miners as operators keep them.
func TestPlaces(t *testing.T) {
	want := workload.Seat{Address: "10.0.3.17", MAC: "02:00:0a:00:03:11", Hall: "hall-1", Rack: "r-04", Place: "3 / 2"}
	for name, text := range map[string]string{
		"plain":           "address,hall,rack,shelf,slot\n10.0.3.17,hall-1,r-04,3,2\n",
		"as people write": "\ufeffMiners of the first hall;;;;\nIP Address;Hall;Rack;Shelf;Slot;Owner\n10.0.3.16;Hall 1;R 04;3;1;x\n10.0.3.17;Hall 1;R 04;3;2;x\n;Hall 1;R 04;3;3;free\n",
		"by MAC":          "MAC-Address\tContainer\tRack\tPosition\n02-00-0A-00-03-11\tHall 1\tr_04\t3 / 2\n",
	} {
		p, err := parseText(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := p.For(netip.MustParseAddr("10.0.3.17"), "02:00:0a:00:03:11"); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
		if got := p.For(netip.MustParseAddr("10.0.9.9"), ""); got != (workload.Seat{Address: "10.0.9.9"}) {
			t.Errorf("%s: a miner that is not listed stands at %+v", name, got)
		}
	}
	for text, says := range map[string]string{
		"hall,rack\na,b\n":                                   "no header line with an address",
		"address,hall\n10.0.3.300,a\n":                       `places.csv:2: invalid address "10.0.3.300"`,
		"address,hall\n10.0.3.1,a\n10.0.3.2,a\n10.0.3.1,b\n": "places.csv:4: 10.0.3.1 is also in line 2",
		"mac,hall\n02:00,a\n":                                `invalid MAC address "02:00"`,
		"PK\x03\x04":                                         "zip",
	} {
		if _, err := parseText(text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v, want %q", text, err, says)
		}
	}
}

func TestColumnsThatMentionARack(t *testing.T) {
	for _, c := range []struct {
		header, cells string
		want          workload.Seat
		doubt         bool
	}{
		{"miner_row,miner_index,miner_rack,miner_rack_group", "3,4,Rack 2,Pod B", workload.Seat{Hall: "pod-b", Rack: "rack-2", Place: "3 / 4"}, false},
		{"RackGroup,Rack,Index,Row", "Pod B,Rack 2,4,3", workload.Seat{Hall: "pod-b", Rack: "rack-2", Place: "3 / 4"}, false},
		{"Rack,Rack Slot", "R2,4", workload.Seat{Rack: "r2", Place: "4"}, false},
		{"Index,Rack", "17,R2", workload.Seat{Rack: "r2"}, false},
		{"Hall,Rack Group,Rack", "H1,A,2", workload.Seat{Hall: "h1", Rack: "a-2"}, true},
		{"Hall,Rack", "Север,R2", workload.Seat{Rack: "r2"}, true},
		{"Rack ID,Rack Name", "71,R2", workload.Seat{Rack: "71-r2"}, true},
	} {
		p, err := parseText("miner_ip," + c.header + "\n10.0.3.17," + c.cells + "\n")
		if err != nil {
			t.Fatalf("%s: %v", c.header, err)
		}
		if got := p.ByAddress[netip.MustParseAddr("10.0.3.17")]; got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.header, got, c.want)
		}
		if file := p.Files[0]; !strings.HasPrefix(file.Columns, "miner_ip: address, ") || (file.Doubt != "") != c.doubt {
			t.Errorf("%s: got %+v, want the columns and doubt %v", c.header, file, c.doubt)
		}
	}
}
