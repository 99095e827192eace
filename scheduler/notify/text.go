package notify

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
)

// most is how many notices a message spells out.
const most = 20

// subject is a message in a line.
func subject(cluster string, told []Notice) string {
	first := told[0]
	text := line(first)
	if len(told) > 1 {
		text += fmt.Sprintf(", and %d more", len(told)-1)
	}
	return "Sluice " + cluster + ": " + text
}

func line(n Notice) string {
	switch {
	case n.Late:
		return "missed, and over: " + plain(n.Title)
	case n.Over:
		return "over: " + plain(n.Title)
	case n.By != "":
		return plain(n.By) + " sees to " + plain(n.Title)
	case n.Again:
		return "still: " + plain(n.Title)
	}
	return plain(n.Title)
}

// plain is people's text on one line, without characters that a terminal, a mail's header
// or a chat would act on.
func plain(s string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Cf, r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))), " ")
}

// body spells the notices out.
func body(page string, told []Notice, lost int) string {
	var b strings.Builder
	for i, n := range told {
		if i == most {
			fmt.Fprintf(&b, "... and %d more\n", len(told)-most)
			break
		}
		fmt.Fprintf(&b, "- %s\n", line(n))
		if text := plain(n.Text); text != "" && (!n.Over || n.Late) {
			fmt.Fprintf(&b, "  %s\n", text)
		}
		if next := plain(n.Next); next != "" && !n.Over {
			fmt.Fprintf(&b, "  next: %s\n", next)
		}
	}
	if lost > 0 {
		fmt.Fprintf(&b, "%d older notices were left out: they could not be delivered.\n", lost)
	}
	if page != "" {
		fmt.Fprintf(&b, "%s\n", strings.TrimSuffix(page, "/")+"/incidents")
	}
	return b.String()
}

// slackText takes the three characters that Slack reads as its own: <!channel> would call
// everybody.
var slackText = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// discordMost is the longest text that Discord takes.
const discordMost = 2000

// payload is what a webhook gets.
func payload(form, cluster, page string, m Message) ([]byte, error) {
	told, lost := m.Notices, m.LeftOut
	title, text := subject(cluster, told), body(page, told, lost)
	switch form {
	case asSlack:
		return json.Marshal(map[string]any{"text": slackText.Replace(title + "\n" + text)})
	case asDiscord:
		all := []rune(title + "\n" + text)
		if len(all) > discordMost {
			all = append(all[:discordMost-4], []rune("\n...")...)
		}
		return json.Marshal(map[string]any{"content": string(all), "allowed_mentions": map[string]any{"parse": []string{}}})
	case asTeams:
		block := func(text, weight string) map[string]any {
			return map[string]any{"type": "TextBlock", "text": teamsText(text), "wrap": true, "weight": weight}
		}
		return json.Marshal(map[string]any{"type": "message", "attachments": []any{map[string]any{"contentType": "application/vnd.microsoft.card.adaptive",
			"content": map[string]any{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2",
				"body": []any{block(title, "bolder"), block(text, "default")}}}}})
	}
	return json.Marshal(map[string]any{"id": m.ID(), "cluster": cluster, "subject": title, "notices": told, "left_out": lost})
}

// teamsText keeps lines apart and links from being made of people's text: a card reads a
// part of Markdown.
func teamsText(s string) string {
	return strings.NewReplacer("\n", "\n\n", "[", "\\[", "]", "\\]").Replace(strings.TrimSpace(s))
}
