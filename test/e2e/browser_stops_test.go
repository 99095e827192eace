//go:build !nobrowser

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
)

const (
	stoppedJobs = "[role=dialog] [aria-label='Stopped jobs']"
	submitLook  = "((b) => b.className.includes('danger') ? 'red' : b.dataset.variant === 'filled' ? 'green' : 'plain')" +
		"(document.querySelector('[role=dialog] [type=submit]'))"
)

// stopSentence matches the description of the job "thesis", up to its outcome. The unsaved time grows between two previews.
var stopSentence = regexp.MustCompile(`(Job \d+ \(thesis, [^.]*\. It has reported no checkpoint in) [^,]* (of work, [^.]*\. [^.]*\.)`)

func stopIn(text string) string {
	parts := stopSentence.FindStringSubmatch(strings.Join(strings.Fields(text), " "))
	if parts == nil {
		return text
	}
	return parts[1] + " … " + parts[2]
}

// A job that cannot save meets a drain, a park and a curtailment, in the browser and in the terminal.
func TestBrowserStops(t *testing.T) {
	testenv.LongOnly(t, "a browser keeps both processors busy, so it runs alone")
	d := startDemo(t)
	d.steady("0.03")
	id := d.must("kind: Job\nname: thesis\ngang: {gpus: 1}\nrun: {command: [sleep, '900']}\nvalue: {bid: 5 USD/GPU-h}\n", "job", "submit", "-")
	u := &pageUser{page: openChromium(t, d.home), d: d}
	u.look(1200, 900, "light")
	u.step(t, "EveryActionSaysTheSame", func(t *testing.T) { u.stopsAgree(t, id) })
	u.step(t, "AnUrgentStopWaitsForNoPreview", func(t *testing.T) { u.stopsWithoutPreview(t, id) })
	for _, bad := range u.wrong() {
		t.Errorf("the dashboard reports: %.400s", bad)
	}
	d.stop(t)
}

// deviceOf waits until a job runs, and returns its GPU and that GPU's node.
func (u *pageUser) deviceOf(t *testing.T, id string) (device, node string) {
	poll(t, time.Minute, "job "+id+" runs", func() (bool, string) {
		j := u.d.job(id)
		if n := len(j.Attempts); n > 0 && j.Attempts[n-1].Phase == "running" {
			device = j.Attempts[n-1].Devices[0]
		}
		return device != "", fmt.Sprint(j)
	})
	node, _, _ = strings.Cut(device, "/")
	return device, node
}

func (u *pageUser) stopsAgree(t *testing.T, id string) {
	device, node := u.deviceOf(t, id)
	u.visit("/nodes/" + node)
	u.hit("Drain node…")
	u.reads(stoppedJobs, "job "+id+" (thesis)", " end: ")
	expect.Equal(t, "the button of a drain that stops nothing", u.text(submitLook), "green")
	u.setField("Running jobs", "0")
	want := stopIn(u.reads(stoppedJobs, "stops at once", "If it cannot save, it starts again from the beginning."))
	expect.Equal(t, "the button of a drain that loses work", u.text(submitLook), "red")
	u.checked(t, "drain-at-once")
	u.shot("drain-at-once")

	u.visit("/why/gpu/" + device)
	u.hit("Park…")
	u.reads("[role=dialog] .actions", "Fill in “Reason” first.")
	expect.Equal(t, "a park in the browser", stopIn(u.reads("[aria-label=Preview]", "thesis")), want)
	expect.Equal(t, "the button of a park", u.text(submitLook), "red")
	u.checked(t, "park-a-job")
	u.shot("park-a-job")
	u.visit("/power")
	u.hit("Curtail…")
	u.write("At most, kW", "0")
	expect.Equal(t, "a curtailment in the browser", stopIn(u.reads("[aria-label=Preview]", "thesis")), want)

	for _, action := range []func(device, node string) (stop, resume string){
		func(_, node string) (string, string) { return "node drain --within 0s " + node, "node resume " + node },
		func(device, _ string) (string, string) { return "gpu park " + device, "gpu resume " + device },
		func(string, string) (string, string) { return "site curtail --to 0W", "site resume" },
	} {
		stop, resume := action(u.deviceOf(t, id))
		attempts := len(u.d.job(id).Attempts)
		expect.Equal(t, stop, stopIn(u.d.run("", strings.Fields(stop)...).err), want)
		poll(t, time.Minute, "the job has stopped", func() (bool, string) {
			j := u.d.job(id)
			return j.Phase == "queued" || len(j.Attempts) > attempts, j.Phase
		})
		u.d.must("", strings.Fields(resume)...)
	}
}

func (u *pageUser) stopsWithoutPreview(t *testing.T, id string) {
	device, node := u.deviceOf(t, id)
	u.visit("/why/gpu/" + device)
	u.stall("policies/plan")
	u.hit("Park…")
	u.write("Reason", "smoke")
	u.reads(stoppedJobs, "thesis")
	expect.Equal(t, "the button of a park without its plan", u.text(submitLook), "red")
	u.hit("Park " + device)
	u.reads(".result", "You parked "+device)

	u.visit("/nodes/" + node)
	u.stall("stops/preview")
	u.hit("Drain node…")
	u.setField("Running jobs", "0")
	u.lacks(u.reads(stoppedJobs, "Running jobs may stop."), "No running job")
	expect.Equal(t, "the button of a drain without its preview", u.text(submitLook), "plain")
	u.confirm("Drain the node", "You drained node "+node)
}
