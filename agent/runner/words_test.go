package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// What a miner said last is found behind what it prints after it, and never holds what it
// was given in secret.
func TestLastWords(t *testing.T) {
	spec := shim.Spec{Argv: []string{"/opt/miner", "--pass", "hunter22", "-p", "abc", "--api-key=k3y0fAPI", "-o", "stratum+tcp://me:urlsecret@pool.example:3333", "--worker", "w.1"},
		Env: []string{"SLUICE_MINER_TOKEN=0123456789abcdef", "SLUICE_MINER_LOGIN=root:r00tpass", "HOME=/nowhere"}}
	usage := strings.Repeat("  --pool ADDRESS   where to mine; an error ends it\n", 200)
	for name, c := range map[string]struct{ log, want string }{
		"one line":          {"cannot open /dev/nvidia0\n", "cannot open /dev/nvidia0"},
		"no line":           {"", ""},
		"two lines":         {"share accepted\nshare accepted\npool closed\n", "share accepted | pool closed"},
		"a usage text":      {"unknown flag: --algo\nUsage:\n" + usage + "See the manual.", "unknown flag: --algo | --pool ADDRESS where to mine; an error ends it | See the manual."},
		"a stack":           {"panic: no memory\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:7\n", "panic: no memory | main.main() | /src/main.go:7"},
		"a progress bar":    {"10 %\r20 %\r30 %", "20 % | 30 %"},
		"colours":           {"\x1b[31mfatal: no pool\x1b[0m\n", "fatal: no pool"},
		"flags":             {"started with --pass hunter22 -p abc --api-key=k3y0fAPI me:urlsecret@pool", "started with --pass *** -p *** --api-key=*** me:***@pool"},
		"its environment":   {"401 for 0123456789abcdef, root:r00tpass", "401 for ***, ***"},
		"colours in secret": {"got hunt\x1b[1mer22", "got ***"},
		"others' secrets":   {`{"password":"s3cret99"} Authorization: Bearer abcdef0123`, `{"password":"***"} Authorization: Bearer ***`},
		"no secret":         {"the password is wrong, invalid token: unexpected", "the password is wrong, invalid token: ***"},
		"torn line":         {strings.Repeat("hunter22", tailBytes/8+1) + "\nover\n", "over"},
	} {
		dir := t.TempDir()
		if err := shim.WriteJSON(dir, shim.SpecFile, spec, false); err != nil {
			t.Fatal(err)
		}
		// In two files, as a long log lies.
		half := len(c.log) / 2
		for at, text := range map[string]string{"log.0": c.log[:half], "log.900000": c.log[half:]} {
			if err := os.WriteFile(filepath.Join(dir, at), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := LastWords(dir); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestLastWordsAreBounded(t *testing.T) {
	dir := t.TempDir()
	if err := shim.WriteJSON(dir, shim.SpecFile, shim.Spec{Argv: []string{"m"}}, false); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "log.0"), []byte(strings.Repeat("error "+strings.Repeat("ü\xfe", 900)+"\nend\n", 7)), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := LastWords(dir); len(got) > workload.MaxLastOutput || !utf8.ValidString(got) || !strings.HasPrefix(got, "error ü?") || !strings.HasSuffix(got, "| end") {
		t.Errorf("%d bytes: %q", len(got), got)
	}
}

func TestGPUOutOfMemoryIsRecognised(t *testing.T) {
	t.Parallel()
	for log, want := range map[string]bool{
		"step 3\n[rank1]: torch.OutOfMemoryError: CUDA out of memory. Tried to allocate 2.00 GiB\n": true,
		"RuntimeError: CUDA error: out of memory\n":                                                 true,
		"WARNING: CUDA out of memory, halving the batch\nKeyError: 'lr'\n":                          false,
		"    except torch.OutOfMemoryError:\nNameError: name 'torch' is not":                        false,
	} {
		if got := gpuOutOfMemory.MatchString(log); got != want {
			t.Errorf("%q: got %t, want %t", log, got, want)
		}
	}
}
