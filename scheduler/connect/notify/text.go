package notify

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
)

// maxNotices is how many notices a message spells out.
const maxNotices = 20

// subject summarizes a message in one line.
func subject(cluster string, notices []Notice) string {
	first := notices[0]
	text := line(first)
	if len(notices) > 1 {
		text += fmt.Sprintf(", and %d more", len(notices)-1)
	}
	return "Sluice " + cluster + ": " + text
}

func line(n Notice) string {
	switch {
	case n.Late:
		return "missed, and over: " + sanitize(n.Title)
	case n.Over:
		return "over: " + sanitize(n.Title)
	case n.By != "":
		return sanitize(n.By) + " sees to " + sanitize(n.Title)
	case n.Again:
		return "still: " + sanitize(n.Title)
	}
	return sanitize(n.Title)
}

// sanitize puts user text on one line, and removes characters that a terminal, a mail header or a
// chat would act on.
func sanitize(s string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Cf, r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))), " ")
}

// body spells the notices out.
func body(page string, notices []Notice, lost int) string {
	var b strings.Builder
	for i, n := range notices {
		if i == maxNotices {
			fmt.Fprintf(&b, "... and %d more\n", len(notices)-maxNotices)
			break
		}
		fmt.Fprintf(&b, "- %s\n", line(n))
		if text := sanitize(n.Text); text != "" && (!n.Over || n.Late) {
			fmt.Fprintf(&b, "  %s\n", text)
		}
		if next := sanitize(n.Next); next != "" && !n.Over {
			fmt.Fprintf(&b, "  next: %s\n", next)
		}
	}
	if lost > 0 {
		fmt.Fprintf(&b, "%d older notices were left out: they could not be delivered.\n", lost)
	}
	if page != "" {
		fmt.Fprintf(&b, "%s\n", linkTo(page))
	}
	return b.String()
}

func linkTo(page string) string { return strings.TrimSuffix(page, "/") + "/incidents" }

// slackText escapes Slack's three control characters. Otherwise <!channel> would alert everybody.
var slackText = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// maxDiscordText is the longest text that Discord accepts.
const maxDiscordText = 2000

// payload is what a webhook gets.
func payload(form, cluster, page string, m Message) ([]byte, error) {
	notices, lost := m.Notices, m.LeftOut
	title, text := subject(cluster, notices), body(page, notices, lost)
	switch form {
	case asSlack:
		return json.Marshal(map[string]any{"text": slackText.Replace(title + "\n" + text)})
	case asDiscord:
		all := []rune(title + "\n" + text)
		if len(all) > maxDiscordText {
			all = append(all[:maxDiscordText-4], []rune("\n...")...)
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
	fields := map[string]any{"id": m.ID(), "cluster": cluster, "subject": title, "notices": notices, "left_out": lost}
	if page != "" {
		fields["link"] = linkTo(page)
	}
	return json.Marshal(fields)
}

// teamsText keeps lines apart and prevents links in user text, because a card renders some
// Markdown.
func teamsText(s string) string {
	return strings.NewReplacer("\n", "\n\n", "[", "\\[", "]", "\\]").Replace(strings.TrimSpace(s))
}
