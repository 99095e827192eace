package metrics

import "testing"

func TestLabelsEscapeWhatPeopleWrote(t *testing.T) {
	for text, want := range map[string]string{"a\"b\\c\nd": `hall="a\"b\\c\nd",`, "зал\xff1": `hall="зал?1",`, "": ""} {
		if got := string(appendLabel(nil, "hall", text)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
