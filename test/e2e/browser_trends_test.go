//go:build !nobrowser

package e2e

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
)

type placePoint struct {
	AtMs   int64 `json:"at_ms"`
	Mining float64
}

// awaitMiners waits until the newest step since an instant has so many miners.
func (d *demo) awaitMiners(t *testing.T, sinceMs int64, want float64) (last placePoint) {
	t.Helper()
	poll(t, 2*time.Minute, fmt.Sprintf("the trend shows %v miners", want), func() (bool, string) {
		var trend struct{ Points []placePoint }
		d.get(t, fmt.Sprintf("/api/v1/fleet/trend?from_ms=%d", sinceMs), &trend)
		if n := len(trend.Points); n > 0 {
			last = trend.Points[n-1]
		}
		return last.Mining == want, fmt.Sprint(trend.Points)
	})
	return last
}

func TestADipOfThreeDaysAgoOutlivesARestart(t *testing.T) {
	testenv.LongOnly(t, "a browser keeps both processors busy, so it runs alone")
	fleet := []string{"--nodes", "2", "--no-jobs", "--speed", "1200"}
	d := startDemoAt(t, time.March, 5, fleet...)
	d.steady("0.03")
	began := d.status().MarketMs
	d.awaitMiners(t, began, 8)
	d.must("", "gpu", "park", "--node", "n02", "--reason", "new fans", "--yes")
	// A click may land on the next hour, so the dip is several hours wide.
	halfWidth := (2 * time.Hour).Milliseconds()
	dip := d.awaitMiners(t, began, 4).AtMs + halfWidth
	poll(t, time.Minute, "the dip has lasted", func() (bool, string) {
		left := dip + halfWidth - d.awaitMiners(t, began, 4).AtMs
		return left <= 0, fmt.Sprint(left, " ms are left")
	})
	d.must("", "gpu", "resume", "--node", "n02", "--yes")
	monday := d.awaitMiners(t, began, 8).AtMs + (74 * time.Hour).Milliseconds()
	d.stop(t)

	expect.NoError(t, os.RemoveAll(d.path("ready.json")))
	d.write("kept/market-clock", fmt.Sprintln(monday))
	d = startDemoIn(t, d.home, append(fleet, "--data-dir", d.path("kept"), "--speed", "30")...)
	d.awaitMiners(t, monday, 8)
	u := &pageUser{page: openChromium(t, d.home), d: d}
	u.look(1440, 1000, "light")
	u.visit("/")
	u.reads("[aria-label=Hashrate]", "H/s")
	u.goTo("Trends")
	u.clickInstant(dip)
	u.reads("#dip", "4 devices", "n02/0-3", "new fans", "USD")
	u.tookAtMost(t, 3, "finding a dip's devices and cause")
	u.checked(t, "trends-dip")
	d.stop(t)
}

// clickInstant clicks on the chart of the devices. The slider has the same axis.
func (u *pageUser) clickInstant(atMs int64) {
	const plot = "document.querySelector('.plot[aria-label^=Devices] .u-over')"
	u.until("the charts are drawn", plot+"?.offsetWidth")
	var at struct{ X, Y float64 }
	u.eval(fmt.Sprintf(`(() => { const { min, max } = document.querySelector('[type=range]'), r = %s.getBoundingClientRect();
		return { X: r.x + r.width * (%d - min) / (max - min), Y: r.y + r.height / 2 }; })()`, plot, atMs), &at)
	u.click(at.X, at.Y)
	u.clicks++
}
