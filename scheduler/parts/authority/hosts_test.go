package authority

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestWhichNamesAClusterCanKeep(t *testing.T) {
	const notAName = "is neither a host name nor an IP address"
	longest := strings.Repeat("a.", maxNameLength/2) + "a"
	for name, refusal := range map[string]string{
		"sluice.example.org": "", "192.0.2.10": "", "2001:db8::1": "", "1.example": "", longest: "",
		"localhost": "own machine", "localhost.localdomain": "own machine", "127.0.0.2": "own machine",
		"0.0.0.0": "not the address of a machine", "224.0.0.1": "not the address of a machine",
		"*.example.org": notAName, "example.org:7070": notAName, "a-.example.org": notAName, "192.0.2": notAName, "fe80::1%eth0": notAName,
		longest + "a": notAName,
	} {
		if err := checkName(name); (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("%s: got %v, want the refusal %q", name, err, refusal)
		}
	}
}

func TestACertificateHasTheServersAndTheClustersNamesInCanonicalForm(t *testing.T) {
	k := &Keys{conf: Config{Hostname: "Box", Advertise: "[2001:DB8:0::1]", PublicURL: "https://www.example.org:8443/",
		Listen: []string{"0.0.0.0:7070", "127.0.0.2:7080"}}}
	k.fullName.Store(new("box.example.org."))
	k.clusterNames.Store(&[]string{"box", "former.example.org"})
	expect.Equal(t, "hosts", k.hosts(),
		[]string{"127.0.0.1", "127.0.0.2", "2001:db8::1", "::1", "box", "box.example.org", "former.example.org", "localhost", "www.example.org"})
}
