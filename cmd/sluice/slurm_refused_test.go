package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A command line that is wrong is told before a script is waited for, and what is no script
// by its own name.
func TestSbatchSaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	f := newSlurmFront(t, "slurm")
	program := filepath.Join(t.TempDir(), "a.out")
	if err := os.WriteFile(program, []byte("\x7fELF\xff\xff"), 0o700); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"-n":                     "--ntasks: needs a value",
		"--wrap":                 "--wrap: needs a value",
		"--nonsense":             "--nonsense: unknown option",
		"/no/such.sh":            "sbatch: error: Unable to open file /no/such.sh: no such file",
		program:                  "it is a binary file\n  next: sbatch --wrap '" + program + "' runs it",
		"--wrap=true " + program: "exclude each other",
	} {
		if out, errs, code := f.run(append([]string{"sbatch"}, strings.Fields(args)...)...); code == 0 || out != "" || !strings.Contains(errs, want) {
			t.Errorf("sbatch %s: %d %q %q, want %q", args, code, out, errs, want)
		}
	}
	if out, errs, code := f.run("sbatch", "--wrap="); code != 0 || !strings.HasPrefix(out, "Submitted batch job ") {
		t.Errorf("an empty --wrap: %d %q %q", code, out, errs)
	}
}
