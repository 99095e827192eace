package notify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
)

// Chat is a Telegram chat, or a topic of one, that has written to a bot.
type Chat struct {
	ID, Title string
	Topic     int64
}

// maxTitle is the longest title of a chat in Telegram, in characters.
const maxTitle = 128

// update holds the kinds of Telegram's updates that name a chat.
type update struct {
	Message     *chatEvent `json:"message"`
	Edited      *chatEvent `json:"edited_message"`
	ChannelPost *chatEvent `json:"channel_post"`
	Membership  *chatEvent `json:"my_chat_member"`
}

type chatEvent struct {
	Chat struct {
		ID        int64  `json:"id"`
		Title     string `json:"title"`
		FirstName string `json:"first_name"`
		LastName  string `json:"last_name"`
		Username  string `json:"username"`
	} `json:"chat"`
	Thread     int64 `json:"message_thread_id"` // A reply outside a forum has one too.
	InTopic    bool  `json:"is_topic_message"`
	MigratedTo int64 `json:"migrate_to_chat_id"`
	Member     struct {
		Status string `json:"status"`
	} `json:"new_chat_member"`
}

// FindChats returns the bot's user name, and the chats that have written to it, the newest first. It confirms no
// update, so it can be repeated, and another reader of the bot loses nothing.
func (r Receiver) FindChats(ctx context.Context) (bot string, chats []Chat, err error) {
	route := r.Entry()
	if err := r.checkBot(route.Telegram); err != nil {
		return "", nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, SendTimeout)
	defer cancel()
	var me struct {
		Username string `json:"username"`
	}
	if err := route.callBot(ctx, "getMe", map[string]any{}, &me); err != nil {
		return "", nil, err
	}
	var updates []update
	if err := route.callBot(ctx, "getUpdates", map[string]any{}, &updates); err != nil {
		return "", nil, err
	}
	if chatForm.MatchString("@" + me.Username) { // The dashboard makes a link of it.
		bot = me.Username
	}
	return bot, chatsIn(updates), nil
}

// chatsIn leaves out the chats that the bot has left since, and the former ids of supergroups.
func chatsIn(updates []update) (chats []Chat) {
	gone := map[int64]bool{}
	for _, u := range slices.Backward(updates) {
		e := cmp.Or(u.Message, u.Edited, u.ChannelPost, u.Membership)
		if e == nil || e.Chat.ID == 0 {
			continue
		}
		if e.MigratedTo != 0 || e.Member.Status == "left" || e.Member.Status == "kicked" {
			gone[e.Chat.ID] = true
		}
		chat := Chat{ID: strconv.FormatInt(e.Chat.ID, 10), Title: e.title()}
		if e.InTopic {
			chat.Topic = e.Thread
		}
		listed := slices.ContainsFunc(chats, func(c Chat) bool { return c.ID == chat.ID && c.Topic == chat.Topic })
		if !listed && !gone[e.Chat.ID] {
			chats = append(chats, chat)
		}
	}
	return chats
}

// title adds the user name, because anybody can write to a bot under any first name.
func (e *chatEvent) title() string {
	title := cmp.Or(e.Chat.Title, e.Chat.FirstName+" "+e.Chat.LastName)
	if e.Chat.Username != "" {
		title += " (@" + e.Chat.Username + ")"
	}
	return clipTitle(title)
}

func clipTitle(title string) string { return fmt.Sprintf("%.*s", maxTitle, sanitize(title)) }
