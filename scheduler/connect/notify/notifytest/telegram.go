// Package notifytest has a stand-in for Telegram's Bot API, with the replies that its documentation gives.
package notifytest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"
)

// Token is the token of the only bot, and Bot its user name.
const (
	Token = "123456:MARKERbotKq7Zx-w9_Vt3Lm8Rd"
	Bot   = "rig_alerts_bot"
)

// Telegram serves getMe, getUpdates and sendMessage on loopback.
type Telegram struct {
	URL string

	mu      sync.Mutex
	updates []any
	chats   []int64
	texts   []string
}

// NewTelegram starts the server for the length of a test.
func NewTelegram(t testing.TB) *Telegram {
	tg := &Telegram{updates: []any{}}
	server := httptest.NewServer(http.HandlerFunc(tg.serve))
	t.Cleanup(server.Close)
	tg.URL = server.URL
	return tg
}

// Start plays a person who opens the bot and presses Start. Only then may the bot write to that chat.
func (tg *Telegram) Start(chat int64, firstName string) {
	tg.mu.Lock()
	defer tg.mu.Unlock()
	message := map[string]any{"message_id": 1, "date": 1, "text": "/start", "chat": map[string]any{"id": chat, "type": "private", "first_name": firstName}}
	tg.chats, tg.updates = append(tg.chats, chat), append(tg.updates, map[string]any{"update_id": len(tg.updates) + 1, "message": message})
}

// Texts returns the messages that the bot has sent.
func (tg *Telegram) Texts() []string {
	tg.mu.Lock()
	defer tg.mu.Unlock()
	return slices.Clone(tg.texts)
}

func (tg *Telegram) serve(w http.ResponseWriter, r *http.Request) {
	tg.mu.Lock()
	defer tg.mu.Unlock()
	result, code, description := tg.answer(r)
	reply := map[string]any{"ok": true, "result": result}
	if code != http.StatusOK {
		reply = map[string]any{"ok": false, "error_code": code, "description": description}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(reply) // The client notices a broken answer.
}

func (tg *Telegram) answer(r *http.Request) (result any, code int, description string) {
	var request struct {
		Chat   int64  `json:"chat_id"`
		Text   string `json:"text"`
		Offset int    `json:"offset"`
	}
	unreadable := json.NewDecoder(r.Body).Decode(&request) != nil
	method, known := strings.CutPrefix(r.URL.Path, "/bot"+Token+"/")
	switch {
	case !known:
		return nil, http.StatusUnauthorized, "Unauthorized"
	case method == "getMe":
		return map[string]any{"id": 123456, "is_bot": true, "first_name": "Rig", "username": Bot}, http.StatusOK, ""
	case method == "getUpdates":
		if request.Offset != 0 { // An offset confirms updates, which Telegram then forgets.
			tg.updates = []any{}
		}
		return tg.updates, http.StatusOK, ""
	case method != "sendMessage":
		return nil, http.StatusNotFound, "Not Found"
	case unreadable || !slices.Contains(tg.chats, request.Chat):
		return nil, http.StatusBadRequest, "Bad Request: chat not found"
	case request.Text == "":
		return nil, http.StatusBadRequest, "Bad Request: message text is empty"
	case len(utf16.Encode([]rune(request.Text))) > 4096:
		return nil, http.StatusBadRequest, "Bad Request: message is too long"
	}
	tg.texts = append(tg.texts, request.Text)
	return map[string]any{"message_id": len(tg.texts), "text": request.Text}, http.StatusOK, ""
}
