package notify

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

var (
	hotCard     = Notice{Key: "incident/hot/rig", About: Warning, Title: "rig/12: hot", Headline: "rig/12: too hot", Path: "why/gpu/rig/12"}
	curtailment = Notice{Key: "order/call", About: Orders, Title: "hall may draw 1.0 kW at most", Over: true}
)

func TestAMessageHasHeadlinesAndLinks(t *testing.T) {
	text := func(page string, notices ...Notice) string {
		return chatText("c", page, Message{Notices: notices}, maxTelegramText)
	}
	expect.Equal(t, "one notice", text("https://h/s/", hotCard), "Sluice c: rig/12: too hot\n- rig/12: too hot\nhttps://h/s/why/gpu/rig/12")
	expect.Equal(t, "two notices", text("https://h", hotCard, curtailment),
		"Sluice c: rig/12: too hot, and 1 more\n- rig/12: too hot\n  https://h/why/gpu/rig/12\n- ended: hall may draw 1.0 kW at most\nhttps://h/incidents")
	expect.Equal(t, "no dashboard", text("", hotCard, curtailment),
		"Sluice c: rig/12: too hot, and 1 more\n- rig/12: too hot\n- ended: hall may draw 1.0 kW at most\n")
}

func TestACutLeavesNoPartOfALink(t *testing.T) {
	m := Message{Notices: []Notice{hotCard, curtailment}}
	for limit := 30; limit <= len(chatText("c", "https://h", m, maxTelegramText)); limit++ {
		got := chatText("c", "https://h", m, limit)
		if len(got) > limit || !strings.HasSuffix(got, "https://h/incidents") || strings.Count(got, "  http") != strings.Count(got, "gpu/rig/12\n") {
			t.Errorf("got %q, want at most %d characters with whole links", got, limit)
		}
	}
}

func TestAPlainTextIsCutOnlyAboveItsLimit(t *testing.T) {
	text := func(detail string) string {
		return string(plainText("c", "https://h", Message{Notices: []Notice{{Title: "hot", Text: detail}}}))
	}
	const head, tail = "Sluice c: hot\n- hot\n  ", "\nhttps://h/incidents"
	fits := "€" + strings.Repeat("x", maxPlainBytes-len(head+"€"+tail))
	expect.Equal(t, "a text of the full size", text(fits), head+fits+tail)
	if got := text(fits + "x"); len(got) > maxPlainBytes || !strings.HasSuffix(got, "x\n..."+tail) {
		t.Errorf("with one byte more: got %d bytes %q, want at most %d with a cut before the link", len(got), got, maxPlainBytes)
	}
}

func TestACutHalvesNoCharacter(t *testing.T) {
	m := Message{Notices: []Notice{{Title: strings.Repeat("🔥", 20)}}}
	for _, limit := range []int{19, 20} { // The subject's beginning and the mark of the cut take 15 units, and each flame two.
		expect.Equal(t, fmt.Sprint("at most ", limit, " units"), chatText("c", "", m, limit), "Sluice c: 🔥🔥\n...\n")
	}
}

func TestANoticeSaysItsStateAndOnlyWhatStillMatters(t *testing.T) {
	const why, next = "  91 °C\n", "  next: clean it\n"
	for _, c := range []struct {
		notice Notice
		want   string
	}{
		{Notice{}, "- hot\n" + why + next},
		{Notice{Again: true}, "- still: hot\n" + why + next},
		{Notice{By: "ann\nlee"}, "- acknowledged by ann lee: hot\n" + why + next},
		{Notice{Over: true, About: Critical}, "- resolved: hot\n"},
		{Notice{Over: true, About: Orders}, "- ended: hot\n"},
		{Notice{Over: true, About: Warning, Late: true}, "- resolved before it could be sent: hot\n" + why},
		{Notice{Over: true, SinceMs: 1}, "- hot\n" + why},
	} {
		c.notice.Title = "hot"
		c.notice.Text = "91 °C"
		c.notice.Next = "clean it"
		expect.Equal(t, fmt.Sprintf("%+v", c.notice), body("", Message{Notices: []Notice{c.notice}}), c.want)
	}
}

func TestALongMessageCountsTheNoticesThatItLeavesOut(t *testing.T) {
	text := func(notices int) string {
		return body("", Message{Notices: slices.Repeat([]Notice{{Title: "hot"}}, notices)})
	}
	all := strings.Repeat("- hot\n", maxNotices)
	expect.Equal(t, "as many as fit", text(maxNotices), all)
	expect.Equal(t, "two more", text(maxNotices+2), all+"... and 2 more\n")
}

func TestAWebhookKeepsItsTitlesAndGainsHeadlinesAndLinks(t *testing.T) {
	var relayed Message // Another server may have to send the message.
	data, err := json.Marshal(Message{Notices: []Notice{hotCard, curtailment}})
	expect.NoError(t, err)
	expect.NoError(t, json.Unmarshal(data, &relayed))
	data, err = payload(asJSON, "c", "https://h", relayed)
	expect.NoError(t, err)
	type notice struct{ Title, Headline, Link, Path string }
	var got struct {
		Link    string
		Notices []notice
	}
	expect.NoError(t, json.Unmarshal(data, &got))
	expect.Equal(t, "the link", got.Link, "https://h/incidents")
	expect.Equal(t, "the notices", got.Notices, []notice{
		{Title: "rig/12: hot", Headline: "rig/12: too hot", Link: "https://h/why/gpu/rig/12"},
		{Title: curtailment.Title, Headline: curtailment.Title, Link: "https://h/incidents"},
	})
}

func TestThePublicURLOutranksAReceiversPage(t *testing.T) {
	saved, inFile := Route{name: "phone", page: "https://saved"}, Route{}
	for name, tt := range map[string]struct {
		sender Sender
		route  Route
		want   string
	}{
		"the file's page":            {Sender{Page: "https://file", PublicPage: "https://public"}, saved, "https://file"},
		"a public URL":               {Sender{PublicPage: "https://public"}, saved, "https://public"},
		"a public URL, for the file": {Sender{PublicPage: "https://public"}, inFile, "https://public"},
		"a malformed public URL":     {Sender{PublicPage: "public"}, saved, "https://saved"},
		"nothing, for the file":      {Sender{OwnPage: "https://own"}, inFile, ""},
	} {
		expect.Equal(t, "the address with "+name, tt.sender.pageFor(tt.route), tt.want)
	}
}
