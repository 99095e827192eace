package emulate

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload/pattern"
)

// RPC implements Miner.
func (m *Model) RPC() func([]byte) []byte {
	switch {
	case m.Kind == parse.AxeOS || m.Kind == parse.EPIC || m.Version3:
		return nil
	case m.Kind == parse.Whatsminer:
		return joined(m.btminer)
	case m.Kind == parse.LuxOS:
		return joined(m.luxos)
	case m.Kind == parse.Braiins:
		return joined(m.bosminer)
	case m.Kind == parse.Avalon && (m.Dialect == AvalonA10 || m.Dialect == AvalonSlots || m.Dialect == AvalonA13):
		return joined(m.olderAvalon)
	case m.Kind == parse.Avalon:
		return joined(m.avalon)
	}
	return joined(m.cgminer)
}

// Web implements Miner.
func (m *Model) Web() http.Handler {
	switch m.Kind {
	case parse.Antminer:
		if m.Dialect == Antminer2026 {
			return http.HandlerFunc(m.cgi2026)
		}
		return http.HandlerFunc(m.cgi)
	case parse.Braiins:
		if m.Dialect == BraiinsGraphQL {
			return http.HandlerFunc(m.braiinsGraphQL)
		}
		return http.HandlerFunc(m.braiins)
	case parse.AxeOS:
		return http.HandlerFunc(m.axe)
	case parse.Vnish:
		return http.HandlerFunc(m.vnish)
	case parse.EPIC:
		return http.HandlerFunc(m.epic)
	}
	return nil
}

func envelope(section, description, body string) []byte {
	return fmt.Appendf(nil, `{"STATUS":[{"STATUS":"S","When":1,"Code":1,"Msg":"ok","Description":%q}],%q:%s,"id":1}`, description, section, body)
}

func refusal(text string) []byte {
	return fmt.Appendf(nil, `{"STATUS":[{"STATUS":"E","When":1,"Code":14,"Msg":%q,"Description":"cgminer 4.9.0"}],"id":1}`, text)
}

func poolsJSON(s state) string {
	var parts []string
	for i, p := range s.pools {
		parts = append(parts, fmt.Sprintf(`{"POOL":%d,"URL":%q,"User":%q,"Status":"Alive","Priority":%d,"Stratum Active":%t,"Accepted":%d,"Rejected":0}`, i, p.URL, p.User, (i-s.first+len(s.pools))%len(s.pools), i == s.first && s.running, s.shares))
	}
	return "[" + strings.Join(parts, ",") + "]"
}

// cgminer answers what stock Antminers and Braiins OS answer alike.
func (m *Model) cgminer(request []byte) []byte {
	s := m.state()
	description := map[parse.Family]string{parse.Antminer: "cgminer 1.0.0", parse.Braiins: "BOSer boser-openwrt 0.1.0", parse.Vnish: "cgminer 1.0.0"}[m.Kind]
	switch name, _ := asked(request); name {
	case "stats":
		return envelope("STATS", description, fmt.Sprintf(`[{"BMMiner":"1.0.0","Miner":"49.0.1.3","CompileTime":"Tue Dec 6 16:12:30 CST 2022","Type":%q},
			{"STATS":0,"ID":"BTM_SOC0","Elapsed":%d,"GHS 5s":%d,"GHS av":%d,"rate_unit":"GH","total_rateideal":%d,"fan_num":1,"fan1":5000,"temp_chip1":"60-61",%s}]`,
			m.Name, s.elapsed, s.ghs, s.ghs, m.Rated, chains(s.ghs)))
	case "summary":
		return envelope("SUMMARY", description, fmt.Sprintf(`[{"Elapsed":%d,"GHS 5s":%d,"GHS av":%d,"Accepted":%d,"Rejected":0}]`, s.elapsed, s.ghs, s.ghs, s.shares))
	case "pools":
		for i := range s.pools {
			s.pools[i].User += m.Suffix
		}
		return envelope("POOLS", description, poolsJSON(s))
	case "version":
		return envelope("VERSION", description, fmt.Sprintf(`[{"Miner":"49.0.1.3","Type":%q}]`, m.Name))
	default:
		return refusal("Invalid command")
	}
}

// chains are the three boards of an Antminer.
func chains(ghs int64) string {
	var parts []string
	for i := 1; i <= 3; i++ {
		parts = append(parts, fmt.Sprintf(`"chain_acn%d":114,"chain_acs%d":"oo","chain_rate%d":"%d"`, i, i, i, ghs/3))
	}
	return strings.Join(parts, ",")
}

var nonce = "5f3759df"

var digestField = pattern.New(`(\w+)="?([^",]*)"?`)

// digested checks a digest login.
func (m *Model) digested(w http.ResponseWriter, r *http.Request) bool {
	fields := map[string]string{}
	for _, f := range digestField.FindAllStringSubmatch(strings.TrimPrefix(r.Header.Get("Authorization"), "Digest "), -1) {
		fields[f[1]] = f[2]
	}
	sum, algorithm := func(s string) string { return fmt.Sprintf("%x", md5.Sum([]byte(s))) }, ""
	if m.Dialect == Antminer2026 {
		sum = func(s string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(s))) }
		algorithm = ", algorithm=SHA-256, stale=FALSE"
	}
	want := sum(strings.Join([]string{sum(m.Login.User + ":antMiner Configuration:" + m.Login.Password), nonce, fields["nc"], fields["cnonce"], "auth", sum(r.Method + ":" + r.URL.Path)}, ":"))
	if fields["response"] == want && fields["nonce"] == nonce {
		return true
	}
	w.Header().Set("WWW-Authenticate", `Digest realm="antMiner Configuration", nonce="`+nonce+`", qop="auth"`+algorithm)
	w.WriteHeader(http.StatusUnauthorized)
	return false
}

// cgi is the web server of a stock Antminer.
func (m *Model) cgi(w http.ResponseWriter, r *http.Request) {
	if !m.digested(w, r) {
		return
	}
	s := m.state()
	switch r.URL.Path {
	case "/cgi-bin/get_system_info.cgi":
		fmt.Fprintf(w, `{"minertype":%q,"macaddr":%q,"hostname":"Antminer","system_filesystem_version":"Tue Dec 6"}`, m.Name, m.macAt(r.Host))
	case "/cgi-bin/get_miner_conf.cgi":
		mode := any("0")
		switch {
		case s.asleep:
			mode = "1"
		case s.high:
			mode = "2"
		case s.low:
			mode = 3 // newer releases tell a number
		}
		var pools []map[string]string
		for i := range 3 {
			p := map[string]string{"url": "", "user": "", "pass": ""}
			if i < len(s.pools) {
				p = map[string]string{"url": s.pools[i].URL, "user": s.pools[i].User, "pass": s.pools[i].Password}
			}
			pools = append(pools, p)
		}
		json.NewEncoder(w).Encode(map[string]any{"pools": pools, "api-listen": true, "bitmain-fan-ctrl": false, "bitmain-fan-pwm": "100", "bitmain-work-mode": mode, "bitmain-freq-level": "100"})
	case "/cgi-bin/reboot.cgi", "/cgi-bin/blink.cgi":
		m.note(r.Method + " " + r.URL.Path)
		io.WriteString(w, `{"stats":"success"}`)
	case "/cgi-bin/set_miner_conf.cgi":
		var conf struct {
			Pools     []struct{ URL, User, Pass string }
			MinerMode json.RawMessage `json:"miner-mode"`
			WorkMode  json.RawMessage `json:"bitmain-work-mode"`
			PWM       string          `json:"bitmain-fan-pwm"`
			Level     string          `json:"freq-level"`
		}
		if err := json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&conf); err != nil || conf.PWM != "100" || conf.Level != "100" {
			http.Error(w, "what was not to be changed is gone", http.StatusBadRequest)
			return
		}
		mode, ok := m.Dialect.antminerMode(conf.MinerMode, conf.WorkMode)
		if !ok {
			http.Error(w, `{"error": "Invalid request body"}`, http.StatusBadRequest)
			return
		}
		m.order("set_miner_conf "+mode, func() {
			if mode != "" {
				m.level = m.percent()
				m.asleep, m.High, m.Low = mode == "1", mode == "2", mode == "3"
			}
			m.pools = nil
			for _, p := range conf.Pools {
				if p.URL != "" {
					m.pools = append(m.pools, control.PoolSetting{URL: p.URL, User: p.User, Password: p.Pass})
				}
			}
		})
		io.WriteString(w, `{"stats":"success","code":"M000","msg":"OK!"}`)
	default:
		http.NotFound(w, r)
	}
}

// braiins is the REST API of Braiins OS.
func (m *Model) braiins(w http.ResponseWriter, r *http.Request) {
	path, api := strings.CutPrefix(r.URL.Path, "/api/v1/")
	body, _ := io.ReadAll(io.LimitReader(r.Body, 1<<20))
	if !api {
		io.WriteString(w, "<html><title>Braiins OS</title></html>")
		return
	}
	if path == "auth/login" {
		var l struct{ Username, Password string }
		if json.Unmarshal(body, &l) != nil || l.Username != m.Login.User || l.Password != m.Login.Password {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		io.WriteString(w, `{"token":"t0ken","timeout_s":3600}`)
		return
	}
	if r.Header.Get("Authorization") != "t0ken" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	s := m.state()
	switch r.Method + " " + path {
	case "GET miner/details":
		fmt.Fprintf(w, `{"status":%d,"miner_identity":{"name":%q},"mac_address":%q,"bos_version":{"current":"25.07"},"bosminer_uptime_s":%d,"sticker_hashrate":{"gigahash_per_second":%d}}`,
			map[bool]int{false: 2, true: 3}[s.asleep], m.Name, m.macAt(r.Host), s.elapsed, m.Rated)
	case "GET miner/stats":
		fmt.Fprintf(w, `{"miner_stats":{"real_hashrate":{"last_5s":{"gigahash_per_second":%d}}},"pool_stats":{"accepted_shares":%d},"power_stats":{"approximated_consumption":{"watt":%d}}}`, s.ghs, s.shares, s.watts)
	case "GET performance/tuner-state":
		fmt.Fprintf(w, `{"overall_tuner_state":2,"mode_state":{"powertargetmodestate":{"current_target":{"watt":%d}}}}`, s.target)
	case "GET pools":
		var pools []map[string]any
		for i, p := range s.pools {
			pools = append(pools, map[string]any{"url": p.URL, "user": p.User, "active": i == 0 && s.running, "alive": true})
		}
		json.NewEncoder(w).Encode([]map[string]any{{"name": "default", "pools": pools}})
	case "PUT pools/batch":
		var groups []struct{ Pools []control.PoolSetting }
		if json.Unmarshal(body, &groups) != nil || len(groups) == 0 {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		m.order("pools/batch", func() { m.pools = groups[0].Pools })
	case "PUT performance/power-target":
		var p struct{ Watt int64 }
		if json.Unmarshal(body, &p) != nil || p.Watt <= 0 {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		m.order("power-target", func() { m.target = p.Watt })
	case "PUT actions/reboot", "PUT actions/locate":
		m.note(r.Method + " " + path + string(body))
	case "PUT actions/pause":
		m.order("pause", func() { m.asleep = true })
	case "PUT actions/resume":
		m.order("resume", func() { m.asleep = false })
	default:
		http.NotFound(w, r)
	}
}

// axe is the web server of a Bitaxe: of the release that Release names.
func (m *Model) axe(w http.ResponseWriter, r *http.Request) {
	s := m.state()
	switch what := r.Method + " " + r.URL.Path; what {
	case "GET /":
		io.WriteString(w, "<html><title>AxeOS</title></html>")
	case "GET /api/system/info":
		m.axeInfo(w, r, s)
	case "PATCH /api/system":
		m.axePatch(w, r)
	case "POST /api/system/pause", "POST /api/system/resume":
		if m.before(2, 14) {
			http.NotFound(w, r)
			return
		}
		m.order(what, func() { m.asleep = strings.HasSuffix(what, "pause") })
	case "POST /api/system/restart":
		m.mu.Lock()
		defer m.mu.Unlock()
		m.resumed = m.Now()
		if m.staged != nil {
			m.pools, m.staged = m.staged, nil
		}
	case "POST /api/system/identify":
		m.note(what)
	default:
		http.NotFound(w, r)
	}
}

// before reports whether a release is older than one.
func (m *Model) before(major, minor int) bool {
	var a, b int
	fmt.Sscanf(m.Release, "%d.%d", &a, &b)
	return a < major || a == major && b < minor
}

func (m *Model) axeInfo(w http.ResponseWriter, r *http.Request, s state) {
	info := map[string]any{"ASICModel": "BM1370", "boardVersion": "601", "version": "v" + m.Release, "macAddr": m.macAt(r.Host), "frequency": 525, "smallCoreCount": 2040, "hashRate": s.ghs, "power": s.watts, "temp": 58.5,
		"fanrpm": 4000, "fanspeed": 40, "uptimeSeconds": s.elapsed, "miningPaused": s.asleep, "sharesAccepted": s.shares, "sharesRejected": 0}
	slots := []map[string]any{}
	for i, p := range s.pools {
		host, port, _ := strings.Cut(p.URL[strings.Index(p.URL, "://")+3:], ":")
		number, _ := strconv.Atoi(port)
		tls := strings.Contains(p.URL, "ssl")
		for key, value := range map[string]any{"URL": host, "Port": number, "User": p.User} {
			info[[]string{"stratum", "fallbackStratum"}[i]+key] = value
		}
		if !m.before(2, 14) {
			info[[]string{"stratum", "fallbackStratum"}[i]+"TLS"], info["stratumProtocol"] = map[bool]int{true: 1}[tls], "SV1"
		}
		slots = append(slots, map[string]any{"id": i + 2, "stratumURL": host, "stratumPort": number, "stratumUser": p.User, "stratumPassword": "*****", "stratumTLS": map[bool]int{true: 1}[tls], "stratumProtocol": "SV1"})
	}
	if m.before(2, 14) {
		delete(info, "miningPaused")
	}
	if !m.before(2, 15) {
		info["pools"], info["primaryPoolIndex"], info["secondaryPoolIndex"] = slots, 2, 3
	}
	json.NewEncoder(w).Encode(info)
}

// axePatch takes the settings that the release knows, and answers 200 to all others.
func (m *Model) axePatch(w http.ResponseWriter, r *http.Request) {
	var in map[string]json.RawMessage
	if json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&in) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	read := func(fields map[string]json.RawMessage, prefix string, old control.PoolSetting) control.PoolSetting {
		text := func(key, otherwise string) string {
			var s string
			if json.Unmarshal(fields[prefix+key], &s) != nil {
				return otherwise
			}
			return s
		}
		host, port, _ := strings.Cut(old.URL[strings.Index(old.URL, "://")+3:], ":")
		scheme := old.URL[:strings.Index(old.URL, "://")]
		if tls := string(fields[prefix+"TLS"]); tls != "" && !m.before(2, 14) {
			scheme = map[bool]string{true: "stratum+tcp", false: "stratum+ssl"}[tls == "0"]
		}
		if number := string(fields[prefix+"Port"]); number != "" {
			port = number
		}
		return control.PoolSetting{URL: scheme + "://" + text("URL", host) + ":" + port, User: text("User", old.User), Password: text("Password", old.Password)}
	}
	m.mu.Lock()
	pools := append([]control.PoolSetting(nil), m.pools...)
	m.mu.Unlock()
	empty := control.PoolSetting{URL: "stratum+tcp://:0"}
	if m.before(2, 15) {
		pools[0] = read(in, "stratum", pools[0])
		if in["fallbackStratumURL"] != nil {
			pools = append(pools[:1], read(in, "fallbackStratum", empty))
		}
	} else {
		var list []map[string]json.RawMessage
		if in["pools"] != nil && json.Unmarshal(in["pools"], &list) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		for _, p := range list {
			id, err := strconv.Atoi(string(p["id"]))
			if err != nil || id < 0 || id > 7 {
				w.WriteHeader(http.StatusBadRequest)
				return
			}
			for len(pools) <= id-2 {
				pools = append(pools, empty)
			}
			if id >= 2 {
				pools[id-2] = read(p, "stratum", pools[id-2])
			}
		}
	}
	m.order("patch", func() { m.staged = pools })
}

const salt, clock = "BQ5hoXV9", "5626"

// btminer is API 2 of a Whatsminer.
func (m *Model) btminer(request []byte) []byte {
	var r struct {
		Cmd, Command, Data string
		Enc                int
	}
	if err := json.Unmarshal(request, &r); err != nil {
		return refusal("Invalid JSON")
	}
	s := m.state()
	if r.Enc == 1 {
		key, _ := control.V2Keys(m.Login.Password, clock, salt, "")
		plain, err := control.V2Open(key, r.Data)
		fields, order := map[string]any{}, map[string]string{}
		if err == nil {
			err = json.Unmarshal(plain, &fields)
		}
		for key, value := range fields {
			order[key] = fmt.Sprint(value)
		}
		if err != nil {
			return []byte(`{"STATUS":"E","When":1,"Code":135,"Msg":"enc json load err","Description":""}`)
		}
		if !m.hasIssued(order["token"]) {
			return []byte(`{"STATUS":"E","When":1,"Code":135,"Msg":"check token err","Description":""}`)
		}
		reply := `{"STATUS":"S","When":1,"Code":131,"Msg":"API command OK","Description":""}`
		if !m.v2Order(order) {
			reply = `{"STATUS":"E","When":1,"Code":132,"Msg":"invalid order","Description":""}`
		}
		sealed, _ := control.V2Seal(key, []byte(reply))
		return []byte(`{"enc":"` + sealed + `"}`)
	}
	switch name := r.Cmd + r.Command; name {
	case "get_miner_info":
		return []byte(`{"STATUS":"S","When":1,"Code":131,"Msg":{"ledstat":"auto"},"Description":""}`)
	case "get_token":
		newsalt, ok := m.issueToken()
		if !ok {
			return []byte(`{"STATUS":"E","When":1,"Code":136,"Msg":"over max connect","Description":""}`)
		}
		return fmt.Appendf(nil, `{"STATUS":"S","When":1,"Code":134,"Msg":{"time":%q,"salt":%q,"newsalt":%q},"Description":""}`, clock, salt, newsalt)
	case "summary":
		return envelope("SUMMARY", "cgminer 4.9.2", fmt.Sprintf(`[{"Elapsed":%d,"HS RT":%d,"MHS av":%d,"Power":%d,"Power Limit":%d,"Power Mode":"Normal","Factory GHS":%d,"Chip Temp Max":80.5,"Fan Speed In":5000,"MAC":%q,"Accepted":%d}]`,
			s.elapsed, s.ghs*1000, s.ghs*1000, s.watts, s.target, m.Rated, m.mac(), s.shares))
	case "pools":
		return envelope("POOLS", "cgminer 4.9.2", poolsJSON(s))
	case "get_version":
		return []byte(`{"STATUS":"S","When":1,"Code":131,"Msg":{"api_ver":"2.0.5","fw_ver":"20230511.16.Rel"},"Description":""}`)
	case "status":
		return fmt.Appendf(nil, `{"STATUS":"S","When":1,"Code":131,"Msg":{"btmineroff":"%t","Firmware Version":"x"},"Description":"btminer"}`, s.asleep)
	case "get_error_code":
		return fmt.Appendf(nil, `{"STATUS":"S","When":1,"Code":131,"Msg":{"error_code":[%s]},"Description":""}`, s.errorList())
	case "version", "devdetails", "devs":
		return fmt.Appendf(nil, `{"STATUS":[{"STATUS":"E","When":1,"Code":14,"Msg":"invalid cmd","Description":"btminer"}],"id":1}`)
	}
	return refusal("invalid cmd")
}

// errorList returns the items of a Whatsminer's list of errors.
func (s state) errorList() string {
	if s.stopped == "" {
		return ""
	}
	return fmt.Sprintf(`{%q:"2026-10-02 09:15:00"}`, s.stopped)
}

func (m *Model) v2Order(order map[string]string) bool {
	switch cmd := order["cmd"]; cmd {
	case "set_led":
		m.note(cmd)
	case "reboot":
		m.note(cmd)
		m.forgetTokens()
	case "power_off":
		m.order(cmd, func() { m.asleep = true })
	case "power_on":
		m.order(cmd, func() { m.asleep = false })
	case "adjust_power_limit":
		n, err := strconv.ParseInt(order["power_limit"], 10, 64)
		if err != nil {
			return false
		}
		m.order(cmd, func() { m.target = n })
	case "update_pools":
		m.order(cmd, func() {
			m.pools = nil
			for _, n := range []string{"1", "2", "3"} {
				if order["pool"+n] != "" {
					m.pools = append(m.pools, control.PoolSetting{URL: order["pool"+n], User: order["worker"+n], Password: order["passwd"+n]})
				}
			}
		})
	default:
		return false
	}
	return true
}

// V3 implements Miner.
func (m *Model) V3() func([]byte) []byte {
	if !m.Version3 {
		return nil
	}
	return m.v3
}

func (m *Model) v3(request []byte) []byte {
	var r struct {
		Cmd, Token, Account string
		TS                  int64
		Param               any
	}
	if json.Unmarshal(request, &r) != nil {
		return []byte(`{"code":-1,"msg":"bad json"}`)
	}
	s := m.state()
	if r.Cmd == "get.device.info" {
		return fmt.Appendf(nil, `{"code":0,"when":1,"msg":{"salt":%q,"miner":{"type":%q,"working":"%t"},"network":{"mac":%q},"system":{"api":"3.0.1","apiswitch":"1","ledstatus":"auto","fwversion":"20250101.1"},"error-code":[%s]},"desc":"get.device.info"}`,
			salt, m.Name, !s.asleep, m.mac(), s.errorList())
	}
	if r.Cmd == "get.miner.status" {
		switch r.Param {
		case "summary":
			return fmt.Appendf(nil, `{"code":0,"when":1,"msg":{"summary":{"elapsed":%d,"hash-realtime":%d.%03d,"hash-average":%d,"factory-hash":%d,"power-realtime":%d,"power-limit":%d,"fan-speed-in":5000}},"desc":""}`,
				s.elapsed, s.ghs/1000, s.ghs%1000, s.ghs/1000, m.Rated/1000, s.watts, s.target)
		case "pools":
			var pools []map[string]any
			for i, p := range s.pools {
				pools = append(pools, map[string]any{"url": p.URL, "account": p.User, "status": "alive", "stratum-active": i == 0 && s.running})
			}
			body, _ := json.Marshal(map[string]any{"code": 0, "when": 1, "msg": map[string]any{"pools": pools}, "desc": ""})
			return body
		}
		return []byte(`{"code":0,"when":1,"msg":{"edevs":[]},"desc":""}`)
	}
	token, key := control.V3Token(r.Cmd, m.Login.Password, salt, strconv.FormatInt(r.TS, 10))
	if token != r.Token || r.Account != m.Login.User {
		return []byte(`{"code":-4,"msg":"no permission"}`)
	}
	return m.v3Order(r.Cmd, r.Param, key)
}

func (m *Model) v3Order(cmd string, param any, key [32]byte) []byte {
	ok := []byte(`{"code":0,"when":1,"msg":"ok","desc":""}`)
	switch cmd {
	case "set.system.reboot", "set.system.led":
		m.note(cmd)
	case "set.miner.service":
		m.order(cmd, func() { m.asleep = param == "stop" })
	case "set.miner.power_limit":
		watts, number := param.(float64)
		if !number {
			return []byte(`{"code":-1,"msg":"bad limit"}`)
		}
		m.order(cmd, func() { m.target = int64(watts) })
	case "set.miner.pools":
		plain, err := v3Open(key, param, m.Dialect == WhatsminerZeros)
		var pools []struct{ Pool, Worker, Passwd string }
		if err != nil || json.Unmarshal(plain, &pools) != nil {
			return []byte(`{"code":-1,"msg":"bad pools"}`)
		}
		m.order(cmd, func() {
			m.pools = nil
			for _, p := range pools {
				m.pools = append(m.pools, control.PoolSetting{URL: p.Pool, User: p.Worker, Password: p.Passwd})
			}
		})
	default:
		return []byte(`{"code":-2,"msg":"unknown command"}`)
	}
	return ok
}

// v3Open is written apart from the driver's cipher, so that a fault there
// shows.
func v3Open(key [32]byte, param any, zeros bool) ([]byte, error) {
	text, _ := param.(string)
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(data) == 0 || len(data)%aes.BlockSize != 0 {
		return nil, fmt.Errorf("not enciphered: %v", err)
	}
	var block cipher.Block
	if block, err = aes.NewCipher(key[:]); err != nil {
		return nil, err
	}
	for i := 0; i < len(data); i += aes.BlockSize {
		block.Decrypt(data[i:], data[i:i+aes.BlockSize])
	}
	if zeros {
		return bytes.TrimRight(data, "\x00"), nil // other padding is no JSON
	}
	last := data[len(data)-1]
	plain, padded := bytes.CutSuffix(data, bytes.Repeat([]byte{last}, int(last)))
	if !padded || last == 0 || last > aes.BlockSize {
		return nil, errors.New("not padded by PKCS #7")
	}
	return plain, nil
}
