package emulate

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
)

// Dialect selects a generation of a family's firmware that takes its orders in another form. The empty Dialect is
// the family's most common one.
type Dialect string

// These are the dialects that a Model can speak.
const (
	AntminerWorkMode Dialect = "work-mode" // It obeys bitmain-work-mode, and ignores miner-mode.
	AntminerText     Dialect = "text"      // It obeys bitmain-work-mode, and refuses a number under either key.
	Antminer2026     Dialect = "2026"      // It follows the mock device of Bitmain's client.
	WhatsminerZeros  Dialect = "zeros"     // Its API 3 wants encrypted parameters padded with zeros.
	AvalonA10        Dialect = "a10"       // It has only the orders of the A10's manual.
	AvalonSlots      Dialect = "slots"     // It is an A10 whose order for a pool needs a slot.
	AvalonA13        Dialect = "a13"       // It is like AvalonSlots, but blames the password for any other form, as the mock device of Tether's client does.
	BraiinsGraphQL   Dialect = "graphql"   // It is a release before the REST API.
)

// antminerMode returns the mode that the firmware reads from the two keys, or "" if its key is missing. It returns
// false if the firmware refuses their types.
func (d Dialect) antminerMode(minerMode, workMode json.RawMessage) (string, bool) {
	isNumber := func(value json.RawMessage) bool { return len(value) > 0 && value[0] != '"' }
	obeyed := minerMode
	if d == AntminerWorkMode || d == AntminerText {
		obeyed = workMode
	}
	refused := d == AntminerText && (isNumber(minerMode) || isNumber(workMode))
	return strings.Trim(string(obeyed), `"`), !refused
}

// olderAvalon answers as an Avalon without softoff, softon and the command setpool.
func (m *Model) olderAvalon(request []byte) []byte {
	name, parameter := asked(request)
	fields := strings.Split(parameter, ",")
	if name == "setpool" {
		return refusal("Invalid command")
	}
	if name != "ascset" || len(fields) < 3 {
		return m.avalon(request)
	}
	switch option := fields[1]; option {
	case "hashpower":
		m.order(option, func() { m.asleep = true })
		return ascInfo("Power off hash now ...")
	case "setpool":
		return m.stageAvalonPool(fields[2:])
	case "reboot":
		m.order(option, func() {
			m.asleep = false
			if len(m.staged) > 0 {
				m.pools, m.staged = m.staged, nil
			}
		})
		return done("cgminer 4.11.1", "ASC 0 set OK")
	case "led":
		return m.avalon(request)
	default:
		return refusal("ASC 0 set failed: Unknown option: " + option)
	}
}

// stageAvalonPool takes user, password, a slot if the dialect has them, and the pool's address, worker and password.
func (m *Model) stageAvalonPool(fields []string) []byte {
	slot := 0
	if m.Dialect == AvalonA13 && len(fields) != 6 {
		return refusal("ASC 0 set failed: Auth Failed! password invalid!")
	}
	if m.Dialect != AvalonA10 {
		if len(fields) != 6 || !slices.Contains([]string{"0", "1", "2"}, fields[2]) {
			return ascInfo("parameter err")
		}
		slot = int(fields[2][0] - '0')
		fields = slices.Delete(fields, 2, 3)
	}
	if len(fields) != 5 {
		return ascInfo("parameter err")
	}
	if fields[0] != m.Login.User || fields[1] != m.Login.Password {
		return ascInfo("userpass err")
	}
	m.order("setpool", func() {
		for len(m.staged) <= slot {
			m.staged = append(m.staged, control.PoolSetting{})
		}
		m.staged[slot] = control.PoolSetting{URL: fields[2], User: fields[3], Password: fields[4]}
	})
	return ascInfo("pool success set to " + fields[2])
}

// bosminer is the cgminer API of Braiins OS.
func (m *Model) bosminer(request []byte) []byte {
	const description = "BOSer boser-openwrt 0.1.0"
	switch name, _ := asked(request); {
	case name == "pause", name == "resume":
		m.order(name, func() { m.asleep = name == "pause" })
		return envelope(strings.ToUpper(name), description, "[true]")
	case name == "tunerstatus" && m.Dialect == BraiinsGraphQL:
		s := m.state()
		return envelope("TUNERSTATUS", description, fmt.Sprintf(`[{"PowerLimit":%d,"ApproximateMinerPowerConsumption":%d}]`, s.target, s.watts))
	}
	return m.cgminer(request)
}

// braiinsGraphQL is the web server of Braiins OS before its REST API.
func (m *Model) braiinsGraphQL(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/" {
		io.WriteString(w, "<html><title>Braiins OS</title></html>")
		return
	}
	var in struct {
		Query     string
		Variables struct {
			Username, Password string
			Limit              int64
			Groups             []struct{ Pools []control.PoolSetting }
		}
	}
	if r.URL.Path != "/graphql" || json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&in) != nil {
		http.NotFound(w, r)
		return
	}
	calls := func(field string) bool { return strings.Contains(in.Query, "{ "+field) }
	_, noSession := r.Cookie("session_id")
	given := in.Variables
	switch {
	case calls("login") && given.Username == m.Login.User && given.Password == m.Login.Password:
		http.SetCookie(w, &http.Cookie{Name: "session_id", Value: "1"})
	case noSession != nil:
		io.WriteString(w, `{"data":null,"errors":[{"message":"Unauthorized"}]}`)
		return
	case calls("updateGroups") && len(given.Groups) == 1:
		m.order("updateGroups", func() { m.staged = given.Groups[0].Pools })
	case calls("restart"):
		m.order("restart", func() {
			m.asleep = false
			if m.staged != nil {
				m.pools, m.staged = m.staged, nil
			}
		})
	case calls("updateAutotuning") && given.Limit > 0:
		m.order("updateAutotuning", func() { m.target = given.Limit })
	case calls("reboot"), calls("setFaultLight"):
		m.note(in.Query)
	default:
		io.WriteString(w, `{"data":null,"errors":[{"message":"Unknown field"}]}`)
		return
	}
	io.WriteString(w, `{"data":{}}`)
}

// A Whatsminer of API 2 gives one client 32 tokens, each for half an hour.
const maxV2Tokens, v2TokenLife = 32, 30 * time.Minute

type v2Token struct {
	sign   string
	issued time.Time
}

// liveTokens drops the expired tokens, and returns the others. The caller holds m.mu.
func (m *Model) liveTokens() []v2Token {
	m.tokens = slices.DeleteFunc(m.tokens, func(t v2Token) bool { return m.Now().Sub(t.issued) > v2TokenLife })
	return m.tokens
}

// issueToken returns the salt of a new token, or false if the client has too many.
func (m *Model) issueToken() (string, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.liveTokens()) >= maxV2Tokens {
		return "", false
	}
	newsalt := strconv.FormatUint(rand.Uint64N(1<<40), 36)
	_, sign := control.V2Keys(m.Login.Password, clock, salt, newsalt)
	m.tokens = append(m.tokens, v2Token{sign, m.Now()})
	return newsalt, true
}

func (m *Model) hasIssued(sign string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.liveTokens(), func(t v2Token) bool { return t.sign == sign })
}

func (m *Model) forgetTokens() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tokens = nil
}
