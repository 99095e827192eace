package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyAFullPassInTheSameFormIsLeftOut(t *testing.T) {
	const plain = "func TestA() {}"
	for _, c := range []struct {
		name, code, events string
		remains            bool
	}{
		{"passed", plain, "pass:TestA/part pass:TestA", false},
		{"unused switch", plain + "; func size() { testing.Short() }", "pass:TestA", false},
		{"outside the pattern", "func TestB() {}", "", false},
		{"never ran", plain, "pass:TestB", true},
		{"never ended", plain, "pass:TestA/part", true},
		{"failed", plain, "fail:TestA", true},
		{"skipped", plain, "skip:TestA", true},
		{"skipped a subtest", plain, "skip:TestA/part pass:TestA", true},
		{"long form in a method", "type D struct{ C }; func TestA() { D{}.play() }; func (*C) play() { testing.Short() }", "pass:TestA", true},
		{"method of another type", "func TestA() { D{}.play() }; func (*C) play() { testing.Short() }", "pass:TestA", false},
		{"campaign's size", "func TestA() { testenv.Size(1, 9) }", "pass:TestA", true},
		{"sample of a table", "func TestA() { testenv.Sample(cases, 1) }", "pass:TestA", true},
		{"long form in TestMain", plain + "; func TestMain() { testing.Short() }", "pass:TestA", true},
		{"property", "func TestA() { rapid.Check() }", "pass:TestA", true},
		{"more as root", "var root = os.Geteuid() == 0; func TestA() { if root {} }", "pass:TestA", true},
		{"more with data", `func TestA() { os.Getenv("SLUICE_DATA") }`, "pass:TestA", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			const event = `{"Action":%q,"Package":"` + module + `/%s","Test":%q}` + "\n"
			events := fmt.Appendf(nil, "no event\n"+event, "pass", "other", "TestA")
			for field := range strings.FieldsSeq(c.events) {
				action, test, _ := strings.Cut(field, ":")
				events = fmt.Appendf(events, event, action, "p", test)
			}
			if err := os.CopyFS(".", fstest.MapFS{"events": {Data: events}, "p/p_test.go": {Data: []byte("package p;" + c.code)}}); err != nil {
				t.Fatal(err)
			}
			var want []string
			if c.remains {
				want = []string{"-run=^(TestA)$", "./p"}
			}
			if got, err := remaining("events", "A$", []string{"./p"}); err != nil || !slices.Equal(got, want) {
				t.Errorf("got %q, %v, want %q", got, err, want)
			}
		})
	}
}
