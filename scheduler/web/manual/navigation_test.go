package manual

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestContentsMarkSubsectionsAndKeepThemUpToTheLimit(t *testing.T) {
	contents := func(source string) string { return renderContents(sectionsOf([]byte(source))) }
	expect.Equal(t, "contents", contents("# Page\n## One\n### Part\n#### Detail\n"),
		"<ul>\n<li><a href=\"#one\">One</a></li>\n<li class=\"sub\"><a href=\"#part\">Part</a></li>\n</ul>")
	expect.Equal(t, "links at the limit", strings.Count(contents("# Page\n"+strings.Repeat("### Part\n", maxContents-1)), "<a "), maxContents-1)
}

func TestTheSidebarListsEachPageOnceAndOpensOneChapter(t *testing.T) {
	got := renderSidebar("fleet/pools.md", "")
	count := func(text string) int { return strings.Count(got, text) }
	expect.Equal(t, "pages, current ones and open chapters", []int{count("<li>"), count("aria-current"), count("<details open>")}, []int{len(listings()), 1, 1})
	expect.Equal(t, "closed chapters", count("</ul></details>"), count("<details"))
}

func TestOnlyAPageWithoutContentsHidesThem(t *testing.T) {
	hidden := func(contents string) int {
		return strings.Count(string(inFrame(framed{contents: contents})), " hidden")
	}
	expect.Equal(t, "further hidden elements", hidden("")-hidden("<ul></ul>"), strings.Count(frame, "{hideContents}"))
}
