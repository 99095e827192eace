package session

import (
	"testing"
	"testing/fstest"
)

func TestTheHardwareIDFollowsOnlyHardware(t *testing.T) {
	idWith := func(changes ...string) string {
		files := append([]string{"dmi/id/product_uuid", "u", "net/eth0/device", "", "net/eth0/addr_assign_type", "0", "net/eth0/address", "52:01"}, changes...)
		sys := fstest.MapFS{}
		for i := 0; i < len(files); i += 2 {
			sys["class/"+files[i]] = &fstest.MapFile{Data: []byte(files[i+1] + "\n")}
		}
		return hardwareID(sys)
	}
	for _, test := range []struct {
		changes []string
		same    bool
	}{
		{[]string{"dmi/id/product_uuid", "v"}, false},
		{[]string{"net/eth0/address", "52:02"}, false},
		{[]string{"net/docker0/addr_assign_type", "0", "net/docker0/address", "02:42"}, true},
		{[]string{"net/usb0/device", "", "net/usb0/addr_assign_type", "1", "net/usb0/address", "02:42"}, true},
		{[]string{"net/eth0/addr_assign_type", "3", "net/eth0/address", "02:42", "net/eth0/bonding_slave/perm_hwaddr", "52:01"}, true},
	} {
		if got := idWith(test.changes...) == idWith(); got != test.same {
			t.Errorf("%q: got the same id %t, want %t", test.changes, got, test.same)
		}
	}
}
