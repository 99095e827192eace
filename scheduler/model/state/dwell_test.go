package state

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAnEditedPriceEndsTheDwellOfTheDevicesThatItAffects(t *testing.T) {
	documents := func(north, south, coin string) []string {
		const site = "{kind: Site, name: %[1]s, zone: UTC, power: {cap: 1MW}, tariff: %[1]s}"
		const tariff = "{kind: Tariff, name: %s, currency: USD, bands: [{price: %s USD/kWh}]}"
		return []string{fmt.Sprintf(site, "north"), fmt.Sprintf(site, "south"), fmt.Sprintf(tariff, "north", north), fmt.Sprintf(tariff, "south", south),
			"{kind: Coin, name: KAS, algorithm: kheavyhash, hashprice: {feed: " + coin + "}}", "{kind: Cluster, name: default, minDwell: 10m}"}
	}
	for name, tc := range map[string]struct {
		version int
		parked  time.Duration
		policy  []string
		want    bool
	}{
		"its site's price":   {Version17, 10*time.Minute - time.Millisecond, documents("0.2", "0.1", "kas"), true},
		"a coin's price":     {Version17, 0, documents("0.1", "0.1", "other"), true},
		"another site's":     {Version17, 0, documents("0.1", "0.2", "kas"), false},
		"no price":           {Version17, 0, documents("0.1", "0.1", "kas"), false},
		"a new coin":         {Version17, 0, append(documents("0.1", "0.1", "kas"), payeeCoin), false},
		"after the dwell":    {Version17, 10 * time.Minute, documents("0.2", "0.1", "kas"), false},
		"an earlier version": {Version16, 0, documents("0.2", "0.1", "kas"), false},
	} {
		c := upgraded(t, tc.version, documents("0.1", "0.1", "kas")...)
		c.startMiner("a/0")
		c.park("a/0")
		c.startMiner("b/0")
		c.pass(tc.parked.Milliseconds())
		c.setPolicy(tc.policy...)
		got := []bool{c.device("a/0").SkipsDwell, c.device("a/1").SkipsDwell, c.device("b/0").SkipsDwell}
		expect.Equal(t, name+": a parked miner, a device that never mined, and a miner", got, []bool{tc.want, false, false})
	}
}
