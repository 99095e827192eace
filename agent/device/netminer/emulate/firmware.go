package emulate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
)

const luxVersion = "LUXminer 2026.4.3.150000-aaaaaaaa"

func done(description, message string) []byte {
	return fmt.Appendf(nil, `{"STATUS":[{"STATUS":"S","When":%d,"Code":1,"Msg":%q,"Description":%q}],"id":1}`, deviceClock, message, description)
}

// deviceClock is the time that a device without a time server reports.
const deviceClock = 1_000_000_000

// luxSessionLife is how long a session of LuxOS lives unused.
const luxSessionLife = time.Minute

// luxos emulates LuxOS, which needs a session for changes to the device but not for its pools.
func (m *Model) luxos(request []byte) []byte {
	s := m.state()
	name, parameter := asked(request)
	fields := strings.Split(parameter, ",")
	switch name {
	case "version":
		return envelope("VERSION", luxVersion, fmt.Sprintf(`[{"API":"3.7","LUXminer":"2026.4.3","Miner":"2026.4.3","Type":%q}]`, m.Name))
	case "stats":
		return envelope("STATS", luxVersion, fmt.Sprintf(`[{"BMMiner":"2.0.0","Miner":"2026.4.3","CompileTime":"x","Type":%q},{"STATS":0,"Elapsed":%d,"GHS 5s":%d,"GHS av":%d,"fan_num":4,"fan1":4000,"fan2":4000,"fan3":4000,"fan4":4000,"temp_chip1":"60-61",%s}]`,
			m.Name, s.elapsed, s.ghs, s.ghs, chains(s.ghs)))
	case "summary":
		return envelope("SUMMARY", luxVersion, fmt.Sprintf(`[{"Elapsed":%d,"GHS 5s":%d,"GHS av":%d,"Accepted":%d,"Rejected":0}]`, s.elapsed, s.ghs, s.ghs, s.shares))
	case "power":
		return envelope("POWER", luxVersion, fmt.Sprintf(`[{"PSU":true,"Watts":%d}]`, s.watts))
	case "config":
		return envelope("CONFIG", luxVersion, fmt.Sprintf(`[{"Model":%q,"MACAddr":%q,"CurtailMode":%q,"IsPowerTargetEnabled":true,"PowerTarget":%d}]`, m.Name, m.mac(), map[bool]string{true: "Sleep", false: "None"}[s.asleep], s.target))
	case "pools":
		return envelope("POOLS", luxVersion, poolsJSON(s))
	case "addpool":
		if len(fields) < 3 || len(fields) > 4 {
			return refusal("Invalid addpool details")
		}
		m.order(name, func() {
			m.pools = append(m.pools, control.PoolSetting{URL: fields[0], User: fields[1], Password: fields[2]})
		})
		return done(luxVersion, "Added pool")
	case "switchpool", "removepool":
		n, err := strconv.Atoi(parameter)
		if err != nil || n < 0 || n >= len(s.pools) {
			return refusal("Invalid pool id")
		}
		if name == "removepool" && (len(s.pools) == 1 || n == s.first) {
			return refusal("Cannot remove active pool")
		}
		m.order(name, func() {
			if name == "switchpool" {
				m.first = n
				return
			}
			m.pools = append(append([]control.PoolSetting(nil), m.pools[:n]...), m.pools[n+1:]...)
			if m.first > n {
				m.first--
			}
		})
		return done(luxVersion, "done")
	case "logon":
		last, now := m.session.Load(), time.Now().UnixNano()
		if last > now-int64(luxSessionLife) || !m.session.CompareAndSwap(last, now) {
			return refusal("Another session is active")
		}
		return envelope("SESSION", luxVersion, `[{"SessionID":"yJN2nlj1"}]`)
	}
	if fields[0] != "yJN2nlj1" || m.session.Load() == 0 {
		return refusal("Invalid session id")
	}
	m.session.Store(time.Now().UnixNano())
	return m.luxSession(name, fields[1:])
}

func (m *Model) luxSession(name string, fields []string) []byte {
	switch value := strings.Join(fields, ","); name {
	case "logoff":
		m.session.Store(0)
	case "curtail":
		if value != "sleep" && value != "wakeup" {
			return refusal("Invalid action")
		}
		m.order(name, func() { m.asleep = value == "sleep" })
	case "powertargetset":
		watts, err := strconv.ParseInt(strings.TrimPrefix(value, "power="), 10, 64)
		if err != nil || !strings.HasPrefix(value, "power=") {
			return refusal("Invalid key/value format")
		}
		m.order(name, func() { m.target = watts })
	case "rebootdevice", "ledset":
		m.order(strings.TrimSpace(name+" "+value), func() {})
	default:
		return refusal("Invalid command")
	}
	return done(luxVersion, "done")
}

// avalon emulates Canaan's cgminer. Changing its pools needs the password and takes effect on restart.
func (m *Model) avalon(request []byte) []byte {
	const description = "cgminer 4.11.1"
	s := m.state()
	name, parameter := asked(request)
	fields := strings.Split(parameter, ",")
	switch name {
	case "version":
		return []byte(strings.Replace(string(envelope("VERSION", description, fmt.Sprintf(`[{"API":"3.7","CGMiner":"4.11.1","PROD":%q,"MODEL":"1566","DNA":"0123456789abcdef","LVERSION":"25052801","MAC":%q}]`, m.Name, strings.ReplaceAll(m.mac(), ":", "")))), `"When":1`, fmt.Sprintf(`"When":%d`, deviceClock), 1))
	case "summary":
		return envelope("SUMMARY", description, fmt.Sprintf(`[{"Elapsed":%d,"MHS av":%d,"MHS 5s":%d,"Accepted":%d,"Rejected":0}]`, s.elapsed, s.ghs*1000, s.ghs*1000, s.shares))
	case "pools":
		return envelope("POOLS", description, poolsJSON(s))
	case "stats", "litestats":
		work, off, celsius := "In Work", "0", 70
		if s.asleep && s.ghs == 0 {
			work, off, celsius = "In Idle", cmp.Or(s.stopped, m.avalonOrdered()), 0 // A recorded Avalon has no chip temperature in sleep.
		}
		// As in the recordings, the supply's watts are the product of its volts and amperes.
		const centivolts = 1291
		amperes := (s.watts*100 + centivolts - 1) / centivolts
		return envelope("STATS", description, fmt.Sprintf(`[{"STATS":0,"ID":"AVALON0","Elapsed":%d,"MM ID0":"Ver[%s-25052801_14a19a2] SYSTEMSTATU[Work: %s, Hash Board: 3] SoftOFF[%s] Elapsed[%d] GHSspd[%d] GHSavg[%d] GHSmm[%d] TMax[%d] Fan1[3000] FanR[40%%] PS[0 1215 %d %d %d 1292] WORKMODE[1]"}]`,
			s.elapsed, strings.TrimPrefix(m.Name, "Avalon "), work, off, s.elapsed, s.ghs, s.ghs, m.Rated, celsius, centivolts, amperes, s.watts))
	case "setpool":
		if len(fields) != 6 {
			return refusal("Invalid setpool parameters")
		}
		if fields[0] != m.Login.User || fields[1] != m.Login.Password {
			return refusal("userpass err for " + fields[1])
		}
		slot, err := strconv.Atoi(fields[2])
		if err != nil || slot < 0 || slot > 2 {
			return refusal("Invalid pool id")
		}
		m.order(name, func() {
			for len(m.staged) <= slot {
				m.staged = append(m.staged, control.PoolSetting{})
			}
			m.staged[slot] = control.PoolSetting{URL: fields[3], User: fields[4], Password: fields[5]}
		})
		return done(description, "Set pool")
	case "ascset":
		return m.ascset(fields)
	}
	return refusal("Invalid command")
}

// avalonOrdered returns the SoftOFF that stands for an order, as recorded of an Avalon Q and an A1346.
func (m *Model) avalonOrdered() string {
	if m.Name == "Avalon Q" {
		return "4"
	}
	return "5"
}

// ascInfo is the reply with status "I", by which an Avalon both confirms and refuses.
func ascInfo(text string) []byte {
	return fmt.Appendf(nil, `{"STATUS":[{"STATUS":"I","When":%d,"Code":118,"Msg":"ASC 0 set info: %s","Description":"cgminer 4.11.1"}],"id":1}`, deviceClock, text)
}

// ascset carries out an Avalon's orders.
func (m *Model) ascset(fields []string) []byte {
	if len(fields) < 2 || fields[0] != "0" {
		return refusal("Missing device")
	}
	value := strings.Join(fields[2:], ",")
	switch name := fields[1]; name {
	case "softoff", "softon":
		at, err := strconv.ParseInt(strings.TrimPrefix(value, "1:"), 10, 64)
		if err != nil || at < deviceClock || at > deviceClock+60 { // The time must be soon by the device's own clock.
			return ascInfo("time err")
		}
		m.order(name, func() { m.asleep = name == "softoff" })
		return ascInfo(fmt.Sprintf("success %s:%d", name, at))
	case "reboot":
		m.order(name, func() {
			if len(m.staged) > 0 {
				m.pools, m.staged = m.staged, nil
			}
		})
		return ascInfo("reboot")
	case "led":
		if value == "1-255" {
			return ascInfo("LED[0]")
		}
		m.order(name+" "+value, func() {})
		return done("cgminer 4.11.1", "ASC 0 set OK")
	}
	return ascInfo("unknown")
}

// vnish is the web server of Vnish.
func (m *Model) vnish(w http.ResponseWriter, r *http.Request) {
	path, api := strings.CutPrefix(r.URL.Path, "/api/v1/")
	body, _ := io.ReadAll(io.LimitReader(r.Body, 1<<20))
	s := m.state()
	what := r.Method + " " + path
	state := s.phase("stopped", "initializing", "mining")
	switch {
	case !api:
		io.WriteString(w, "<html><title>AnthillOS</title></html>")
		return
	case what == "POST unlock":
		var l struct{ PW string }
		if json.Unmarshal(body, &l) != nil || l.PW != m.Login.Password {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		io.WriteString(w, `{"token":"t0ken"}`)
		return
	case what == "GET summary":
		backups, standby := "", map[bool]string{true: "working", false: "offline"}[s.running]
		for i, p := range s.pools[1:] {
			backups += fmt.Sprintf(`,{"id":%d,"url":%q,"user":%q,"status":%q,"pool_type":"UserPool","accepted":0,"rejected":0}`, i+1, p.URL, p.User, standby)
		}
		fmt.Fprintf(w, `{"miner":{"miner_status":{"miner_state":%q},"miner_type":"%s (Vnish 1.3.4)","hr_realtime":%d.0,"hr_nominal":%d.0,"power_usage":%d,"power_efficiency":%d.0,"power_consumption":%d,"pools":[{"id":0,"url":%q,"user":%q,"status":%q,"pool_type":"UserPool","accepted":%d,"rejected":0}%s]}}`,
			state, m.Name, s.ghs, m.Rated, m.Watts*1000/m.Rated, m.Watts*1000/m.Rated, s.watts, s.pools[0].URL, s.pools[0].User, map[bool]string{true: "active", false: "offline"}[s.running], s.shares, backups)
		return
	case what == "GET info":
		fmt.Fprintf(w, `{"miner":%q,"fw_name":"Vnish","fw_version":"1.3.4","system":{"network_status":{"mac":%q,"hostname":"Antminer"}}}`, m.Name, m.macAt(r.Host))
		return
	case what == "GET status":
		fmt.Fprintf(w, `{"miner_state":%q,"find_miner":%t,"unlocked":false}`, map[bool]string{true: "stopped", false: "mining"}[s.asleep], m.light.Load())
		return
	case r.Header.Get("Authorization") != "Bearer t0ken":
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	m.vnishOrder(w, r, what, body, s)
}

func (m *Model) vnishOrder(w http.ResponseWriter, r *http.Request, what string, body []byte, s state) {
	switch what {
	case "GET settings":
		pools := make([]map[string]string, 3)
		for i := range pools {
			pools[i] = map[string]string{"url": "", "user": "", "pass": ""}
			if i < len(s.pools) {
				pools[i] = map[string]string{"url": s.pools[i].URL, "user": s.pools[i].User, "pass": s.pools[i].Password}
			}
		}
		json.NewEncoder(w).Encode(map[string]any{"miner": map[string]any{"pools": pools, "overclock": map[string]any{"preset": strconv.FormatInt(s.target, 10), "modded_psu": false}}})
	case "GET autotune/presets":
		var list []map[string]any
		for watts := int64(1500); watts <= m.Watts; watts += 500 {
			list = append(list, map[string]any{"name": strconv.FormatInt(watts, 10), "pretty": fmt.Sprintf("%d watt", watts), "status": "tuned", "modded_psu_required": false})
		}
		json.NewEncoder(w).Encode(list)
	case "POST settings":
		var in struct {
			Miner struct {
				Pools     []struct{ URL, User, Pass string }
				Overclock *struct{ Preset string }
			}
		}
		if json.Unmarshal(body, &in) != nil || (in.Miner.Pools != nil && len(in.Miner.Pools) != 3) {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		m.order("settings", func() {
			if in.Miner.Pools != nil {
				m.pools = nil
			}
			for _, p := range in.Miner.Pools {
				if p.URL != "" {
					m.pools = append(m.pools, control.PoolSetting{URL: p.URL, User: p.User, Password: p.Pass})
				}
			}
			if in.Miner.Overclock != nil {
				m.target, _ = strconv.ParseInt(in.Miner.Overclock.Preset, 10, 64)
			}
		})
		io.WriteString(w, `{"restart_required":true,"reboot_required":false}`)
	case "POST mining/stop", "POST mining/start":
		m.order(what, func() { m.asleep = strings.HasSuffix(what, "stop") })
	case "POST mining/restart": // This is counted with the settings.
	case "POST system/reboot":
		m.note(what)
	case "POST find-miner":
		m.note(what)
		m.light.Store(!m.light.Load())
	default:
		http.NotFound(w, r)
	}
}

// epic emulates ePIC's firmware, which serves HTTP on the port of the cgminer API and also a web page.
func (m *Model) epic(w http.ResponseWriter, r *http.Request) {
	s := m.state()
	var in struct {
		Param    json.RawMessage
		Password string
	}
	if r.Method == http.MethodPost {
		if json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&in) != nil || in.Password != m.Login.Password {
			io.WriteString(w, `{"result":false,"error":"Invalid password"}`)
			return
		}
	}
	switch what := r.Method + " " + r.URL.Path; what {
	case "GET /":
		io.WriteString(w, "<html><title>Miner Web Dashboard</title></html>")
		return
	case "GET /capabilities":
		fmt.Fprintf(w, `{"Model":%q,"Max HBs":3}`, m.Name)
		return
	case "GET /network":
		fmt.Fprintf(w, `{"dhcp":{"mac_address":%q}}`, m.mac())
		return
	case "GET /summary":
		var pools []map[string]string
		for _, p := range s.pools {
			pools = append(pools, map[string]string{"pool": p.URL, "login": p.User, "password": p.Password})
		}
		configs, _ := json.Marshal(pools)
		fmt.Fprintf(w, `{"Status":{"Operating State":%q,"Last Error":null},"Software":"PowerPlay-BM v1.18.0","Mining":{"Coin":"BTC","Algorithm":"SHA-256"},"Stratum":{"Current Pool":%q,"Current User":%q,"IsPoolConnected":%t},"StratumConfigs":%s,
			"Session":{"Uptime":%d,"Average MHs":%d,"Accepted":%d,"Rejected":0},"HBs":[{"Index":0,"Hashrate":[%d,100,0],"Temperature":60}],"Power Supply Stats":{"Input Power":%d},"PerpetualTune":{"Running":true,"Algorithm":{"PowerTune":{"Target":%d,"Min Throttle Target":1500,"Throttle Step":100,"Unit":"W"}}}}`,
			s.phase("Idling", "Initializing", "Mining"), s.pools[0].URL, s.pools[0].User, s.running, configs, s.elapsed, s.ghs*1000, s.shares, s.ghs*1000, s.watts, s.target)
		return
	case "POST /coin":
		var c struct {
			Configs []struct{ Pool, Login, Password string } `json:"stratum_configs"`
		}
		if json.Unmarshal(in.Param, &c) != nil || len(c.Configs) == 0 {
			io.WriteString(w, `{"result":false,"error":"Invalid stratum config"}`)
			return
		}
		m.order(what, func() {
			m.pools = nil
			for _, p := range c.Configs {
				m.pools = append(m.pools, control.PoolSetting{URL: p.Pool, User: p.Login, Password: p.Password})
			}
		})
	case "POST /perpetualtune/algo":
		var t struct {
			Algo     string
			Target   int64
			Throttle int64 `json:"min_throttle"`
		}
		if json.Unmarshal(in.Param, &t) != nil || t.Algo != "PowerTune" || t.Throttle != 1500 {
			io.WriteString(w, `{"result":false,"error":"Invalid tune"}`)
			return
		}
		m.order(what, func() { m.target = t.Target })
	case "POST /miner":
		m.order(what, func() { m.asleep = string(in.Param) == `"Stop"` })
	case "POST /authenticate":
	case "POST /reboot", "POST /identify":
		m.note(what + " " + string(in.Param))
	default:
		http.NotFound(w, r)
		return
	}
	io.WriteString(w, `{"result":true,"error":null}`)
}
