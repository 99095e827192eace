package login

import (
	"regexp"
	"strings"
	"testing"
)

func TestNamesOfPeople(t *testing.T) {
	was := regexp.MustCompile(`^[\pL\pN][\pL\pN ._+@-]{0,127}$`)
	for _, name := range []string{"ann", "Ann Lee", "ann.lee+x@corp.example", "Жанна", "7", "½x", "", " ann", "@ann", "node/n1", "group:x", "a\nb", "ann\n", "a\xff", "é", "e\u0301",
		strings.Repeat("ü", 128), strings.Repeat("a", 129)} {
		if got := validName(name); got != was.MatchString(name) {
			t.Errorf("%q is valid: %v", name, got)
		}
	}
	if validName("scheduler") || validName("Restore") {
		t.Error("a person has the name of a part of the cluster")
	}
}
