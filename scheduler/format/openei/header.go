package openei

import (
	"strings"
	"unicode"

	"golang.org/x/text/runes"
	"golang.org/x/text/unicode/norm"

	"github.com/sluice-project/sluice/workload"
)

// header returns the comments above the tariff.
func (r Rate) header(notes []Note, prose []value) []byte {
	text := appendComment(nil, r.Title())
	text = appendComment(text, "Source: OpenEI utility rate database "+r.Label)
	for _, v := range prose {
		text = appendComment(text, v.path+": "+v.text())
	}
	if len(notes) > 0 {
		text = appendComment(text, "")
	}
	for _, note := range notes {
		text = appendComment(text, note.String())
	}
	return text
}

func appendComment(text []byte, comment string) []byte {
	const width = 110
	line := "#"
	for word := range strings.FieldsSeq(comment) {
		if len(line)+len(word) >= width {
			text = append(text, line+"\n"...)
			line = "#  "
		}
		line += " " + word
	}
	return append(text, line+"\n"...)
}

// slug makes a document's name from the first words of a title.
func slug(title string) (name string) {
	title = runes.Remove(runes.In(unicode.Mn)).String(norm.NFKD.String(title)) // Letters lose their accents.
	isSeparator := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	for word := range strings.FieldsFuncSeq(strings.ToLower(title), isSeparator) {
		longer := strings.TrimPrefix(name+"-"+word, "-")
		if !workload.ValidName(longer) {
			break
		}
		name = longer
	}
	return name
}
