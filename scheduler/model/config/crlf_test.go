package config

import (
	"strings"
	"testing"
)

// Errors in a file with Windows line endings have the right positions.
func TestFaultsStandWhereTheyAreWithAnyLineEnd(t *testing.T) {
	for _, text := range []string{
		"kind: Site\nname: north\n\n# a word\nbogus: 1\n",
		"kind: Site\nname: north\nzone: Europe/Oslo\nlimit: 1 potato\n",
		"kind: Site\nname: north\nnotes: |\n  one\n  two\nbogus: 1\n",
		"kind: Site\nname: north\n---\nkind: Site\nname: south\nbogus: [1,\n  2]\nname: again\n",
		"kind: Site\nname: north\n  zone: x\n",
	} {
		_, unix := Parse("site.yaml", []byte(text))
		_, windows := Parse("site.yaml", []byte(strings.ReplaceAll(text, "\n", "\r\n")))
		if unix == nil || windows == nil || unix.Error() != windows.Error() {
			t.Errorf("%q\nunix:\n%v\nwindows:\n%v", text, unix, windows)
		}
	}
}
