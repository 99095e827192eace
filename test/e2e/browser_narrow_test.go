//go:build !nobrowser

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
)

// Money has its tables only after the first full hour. On a phone they scroll within their cards.
func TestARigsMoneyFitsAPhone(t *testing.T) {
	testenv.LongOnly(t, "a browser keeps both processors busy, so it runs alone")
	h := newHome(t)
	noon := time.Date(2090, time.June, 10, 10, 0, 0, 0, time.UTC) // The demo mines at this hour.
	h.write("kept/market-clock", fmt.Sprintln(noon.UnixMilli()))
	d := startDev(t, h, "--data-dir", h.path("kept"), "--nodes", "1", "--gpus-per-node", "2", "--no-jobs")
	d.must("", "tenant", "remove", "research", "--yes") // Only a cluster without tenants gets a rig's dashboard.
	u := &pageUser{page: openChromium(t, h), d: d}
	u.look(340, 800, "light")
	poll(t, time.Minute, "the ledger has an hour of mining", func() (bool, string) {
		got := d.must("", "report", "breakeven")
		return strings.Contains(got, "RTX"), got
	})
	u.visit("/money")
	u.reads("[aria-label^='Break-even']", "RTX")
	u.draw("rig-money", 340)
	d.stop(t)
}
