//go:build real

package real

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// blocksOf returns the lines of each block without a language in one section of a page of the manual.
func blocksOf(t testing.TB, page, title string, want int) (blocks [][]string) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("../../docs", page))
	check(t, err)
	_, text, _ := strings.Cut(string(data), "\n## "+title+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	for _, block := range regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)\n```$").FindAllStringSubmatch(text, -1) {
		if block[1] == "" {
			blocks = append(blocks, strings.Split(block[2], "\n"))
		}
	}
	if len(blocks) != want {
		t.Fatalf("%s, section %q: got %d blocks, want %d", page, title, len(blocks), want)
	}
	return blocks
}

// shellBlocksOf returns the blocks of a page of the manual that are marked as sh.
func shellBlocksOf(t testing.TB, page string) (blocks []string) {
	t.Helper()
	text := read(t, filepath.Join("../../docs", page))
	for _, block := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, block[1])
	}
	return blocks
}

// quoteOf returns what the group of a pattern first matches on a page of the manual.
func quoteOf(t testing.TB, page, pattern string) string {
	t.Helper()
	match := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(read(t, filepath.Join("../../docs", page)))
	if match == nil {
		t.Fatalf("%s: got no match of %q, want that step", page, pattern)
	}
	return match[1]
}
