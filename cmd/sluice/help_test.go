package main

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/guide"
	"github.com/sluice-project/sluice/test/expect"
)

func outputOf(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	if code := execute(t.Context(), offlineApp(&out), args); code != 0 {
		t.Fatalf("sluice %v: got exit code %d, want 0:\n%s", args, code, &out)
	}
	return out.String()
}

var overviewCommand = regexp.MustCompile(`(?m)^  sluice ([a-z]+(?: [a-z]+)?)  `)

// checkOverview checks that a help text fits one screen, begins with some commands, and leads to all others.
func checkOverview(t *testing.T, text string, first ...string) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if len(lines) > 24 {
		t.Errorf("got %d lines, want at most 24:\n%s", len(lines), text)
	}
	for _, line := range lines {
		if n := utf8.RuneCountInString(line); n > 80 {
			t.Errorf("got a line of %d columns, want at most 80: %s", n, line)
		}
	}
	var shown []string
	for _, m := range overviewCommand.FindAllStringSubmatch(text, -1) {
		shown = append(shown, m[1])
		cmd, _, err := newRoot(offlineApp(&bytes.Buffer{})).Find(strings.Fields(m[1]))
		expect.NoError(t, err)
		expect.Equal(t, "the command of a line", cmd.CommandPath(), "sluice "+m[1])
	}
	if len(shown) < len(first) || !slices.Equal(shown[:len(first)], first) {
		t.Errorf("got the commands %q, want %q first", shown, first)
	}
	if !strings.Contains(text, "sluice help --all") {
		t.Errorf("got:\n%s\nwant it to name sluice help --all", text)
	}
}

func TestHelpFitsOneScreenAndBeginsWithTheFirstSteps(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"", "--help", "-h", "help"} {
		checkOverview(t, outputOf(t, strings.Fields(line)...), "dev", "cluster init", "run")
	}
}

func TestALaptopsHelpOffersOnlyWhatRunsThere(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	a := offlineApp(&out)
	root := newRoot(a)
	for _, cmd := range slices.Clone(root.Commands()) {
		if slices.Contains([]string{"dev", "cluster", "doctor"}, cmd.Name()) {
			root.RemoveCommand(cmd)
			root.AddCommand(command.LinuxOnly(cmd.Name()))
		}
	}
	expect.NoError(t, guide.Execute(t.Context(), a, root, nil))
	checkOverview(t, out.String(), "run", "login")
	if got := out.String(); strings.Contains(got, "sluice doctor") || !strings.Contains(got, "Linux") {
		t.Errorf("got:\n%s\nwant no sluice doctor, and a word on what needs Linux", got)
	}
}

func TestHelpAllListsEveryCommandAndEndsWithExitCodes(t *testing.T) {
	t.Parallel()
	var wanted []string
	for _, cmd := range newRoot(offlineApp(&bytes.Buffer{})).Commands() {
		if cmd.Name() != "notify" {
			wanted = append(wanted, "\n  "+cmd.Name()+" ")
		}
	}
	text := outputOf(t, "help", "--all")
	rest := text
	for _, want := range append(wanted, "SLUICE_ADDR", "Exit codes:") {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("got:\n%s\nwant %q next", text, want)
		}
	}
	expect.Equal(t, "notify is listed", strings.Contains(text, "\n  notify "), false)
}

func TestCommandsCompleteThoughHelpLeavesThemOut(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"tari": "tariff", "devi": "device", "gp": "gpu", "noti": "notify", "explain g": "gpu", "explain d": "device",
		"gpu par": "park", "gpu list --kind a": "asic", "device list --kind a": "asic", "help --a": "--all",
	} {
		got := outputOf(t, append([]string{"__completeNoDesc"}, strings.Fields(line)...)...)
		if !slices.Contains(strings.Split(got, "\n"), want) {
			t.Errorf("sluice %s<TAB>: got %q, want %q among the lines", line, got, want)
		}
	}
}

// The product teaches one name for each command. Tests and the sets of releases may use the former ones.
func TestNoAdviceUsesAFormerName(t *testing.T) {
	t.Parallel()
	former := regexp.MustCompile(`sluice (explain )?(gpu|asic)s?\b`)
	sources := []string{".go", ".proto", ".py", ".ts", ".tsx", ".yaml", ".txt", ".sh"}
	tree := os.DirFS("../..")
	for _, top := range []string{"agent", "cmd", "deploy", "examples", "proto", "scheduler", "workload"} {
		expect.NoError(t, fs.WalkDir(tree, top, func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if entry.IsDir() && slices.Contains([]string{"testdata", "node_modules", "dist"}, entry.Name()) {
				return fs.SkipDir
			}
			if entry.IsDir() || strings.HasSuffix(name, "_test.go") || !slices.Contains(sources, path.Ext(name)) {
				return nil
			}
			text, err := fs.ReadFile(tree, name)
			if got := former.Find(text); got != nil && name != "cmd/sluice/guide/synonyms.go" { // That file implements the aliases.
				t.Errorf("%s: got %q, want the name device", name, got)
			}
			return err
		}))
	}
}

func TestHelpShowsASwitchWithoutAValue(t *testing.T) {
	t.Parallel()
	if got, want := outputOf(t, "server", "--help"), "--dynamic-address "; !strings.Contains(got, want) {
		t.Errorf("got:\n%s\nwant %q in it", got, want)
	}
}
