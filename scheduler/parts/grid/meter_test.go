package grid

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	paho "github.com/eclipse/paho.mqtt.golang"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// startProgram runs a program of Debian until the test ends. It returns a function that reads its output.
func startProgram(t *testing.T, name string, args ...string) func() string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + name)
	}
	if err != nil {
		t.Skipf("%s is not installed (Debian: %[1]s)", name)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.CommandContext(t.Context(), path, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	output := func() string {
		text, _ := os.ReadFile(log.Name())
		return string(text)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // The test's context has killed it.
		if t.Failed() {
			t.Logf("%s said:\n%s", name, output())
		}
	})
	return output
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startMosquitto returns the URL of a broker. Mosquitto cannot choose a free port, so a relay leads to its socket.
func startMosquitto(w *world) string {
	me, err := user.Current()
	if err != nil {
		w.t.Fatal(err)
	}
	socket := filepath.Join(w.t.TempDir(), "s")
	output := startProgram(w.t, "mosquitto", "-c", writeFile(w.t, fmt.Sprintf("listener 0 %s\nallow_anonymous true\nuser %s\n", socket, me.Username)))
	w.await("mosquitto runs", func() bool { return strings.Contains(output(), " running") })
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { relay.Close() })
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // Either side may end the connection.
		to.Close()
	}
	go func() {
		for client, err := relay.Accept(); err == nil; client, err = relay.Accept() {
			broker, err := net.Dial("unix", socket)
			if err != nil {
				client.Close()
				continue
			}
			go pipe(client, broker)
			go pipe(broker, client)
		}
	}()
	return "mqtt://" + relay.Addr().String()
}

// bound returns the sum of some orders, or -1 if one is missing.
func (w *world) bound(names ...string) (watts int64) {
	v := w.View()
	for _, name := range names {
		d, there := v.Policy.Get(config.Key{Kind: config.KindOverride, Name: name})
		if !there {
			return -1
		}
		watts += d.Override.Power.To
	}
	return watts
}

func TestAHallByMosquitto(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "{kind: Tenant, name: t}")
	broker := startMosquitto(w)
	client := paho.NewClient(paho.NewClientOptions().AddBroker(broker))
	if connected := client.Connect(); connected.Wait() && connected.Error() != nil {
		t.Fatal(connected.Error())
	}
	defer client.Disconnect(0)
	publish := func(topic, message string) bool { return client.Publish(topic, 1, false, message).Wait() }
	w.policy(fmt.Sprintf(`{kind: Signal, name: hall, site: north, meter: {broker: %q, hall: a, path: $.act_power, unit: W, measures: import,
  phases: [{topic: em/0}, {topic: em/1}, {topic: em/2}], otherPeak: 15kW, stale: 5s}}`, broker))
	twoPhases := func() bool { return publish("em/0", `{"act_power": 1000}`) && publish("em/1", `{"act_power": 2000}`) }
	// The hall may draw 20 kW. Its devices draw 2 of the 7 that the meter reads.
	allPhases := func() bool { return twoPhases() && publish("em/2", `{"act_power": 4000}`) }
	w.await("the phases add up", func() bool { return allPhases() && w.bound("signal-hall") == 15_000 })
	w.await("the hall's sample has the meter's reading", func() bool {
		samples := w.applyMeters(w.sampleDraws(nil, 0), time.Now())
		return allPhases() && samples[0].Watts == 6000 && samples[1].Watts == 7000 && samples[1].Source == state.FromMeter
	})
	w.await("a silent phase leaves room for the peak", func() bool { return twoPhases() && w.bound("signal-hall") == 5000 && w.fails("em/2") })
	if got := w.cap(); got != 1_000_000 {
		t.Errorf("the site's cap is %d W, want its own of 1 MW", got)
	}
}

func TestATransformerByPrometheus(t *testing.T) {
	t.Parallel()
	var phases atomic.Int32
	phases.Store(3)
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for i := range phases.Load() {
			fmt.Fprintf(w, "power_kilowatts{phase=\"%d\"} 4\n", i)
		}
	}))
	defer exporter.Close()
	conf := fmt.Sprintf("scrape_configs: [{job_name: meter, scrape_interval: 500ms, static_configs: [{targets: [%q]}]}]\n", exporter.Listener.Addr())
	output := startProgram(t, "prometheus", "--config.file="+writeFile(t, conf), "--storage.tsdb.path="+t.TempDir(), "--web.listen-address=127.0.0.1:0")
	w, address := newWorld(t, "{kind: Tenant, name: t}"), regexp.MustCompile(`msg="Listening on" address=(\S+)`)
	w.await("Prometheus is ready", func() bool { return address.MatchString(output()) && strings.Contains(output(), "ready to receive") })
	follow := func(query string) {
		w.policy(fmt.Sprintf(`{kind: Signal, name: t1, site: north, meter: {prometheus: "http://%s", query: %q, series: 3, transformer: t1,
  unit: kW, measures: import, import: 30kW, otherPeak: 20kW, stale: 5s, delay: 1s, hold: 1s}}`, address.FindStringSubmatch(output())[1], query))
	}
	bound := func() int64 { return w.bound("signal-t1-feed1", "signal-t1-feed2") }
	follow("power_kilowatts{")
	w.await("the mistyped query is told", func() bool { return w.fails("refuses the query") })
	follow("power_kilowatts # all phases")
	// The devices draw 5 kW of the 12 that the meter reads.
	w.await("the series add up", func() bool { return bound() == 23_000 && len(w.Faults()) == 0 })
	phases.Store(2)
	w.await("a missing phase leaves room for the peak", func() bool { return bound() == 10_000 && w.fails("2 series instead of 3") })
}
