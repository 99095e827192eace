package jobcmd

import (
	"strings"
	"testing"
)

const (
	keyError = "Traceback (most recent call last):\n  File \"train.py\", line 7\nKeyError: 'warmup'\n"
	lostPeer = "Traceback (most recent call last):\n  File \"train.py\", line 9\nRuntimeError: Connection closed by peer [10.0.0.2]:4711\n"
	launcher = "Traceback (most recent call last):\n  File \"torchrun\", line 8\ntorch.distributed.elastic.multiprocessing.errors.ChildFailedError: \n"
	mixed    = "[rank1]: Traceback (most recent call last):\n[rank0]: step 7\n[rank1]:   File \"train.py\", line 7\nloading\n[rank1]: KeyError: 'warmup'\n"
)

func TestFirstTraceback(t *testing.T) {
	for _, tt := range []struct{ name, log, want string }{
		{"none", "step 1\nSegmentation fault\n", ""},
		{"before the launcher's", "step 1\n" + keyError + launcher, keyError},
		{"after a lost peer", lostPeer + keyError, keyError},
		{"only echoes", lostPeer + launcher, ""},
		{"among other ranks", mixed, keyError},
		{"after a progress bar", " 40%|####\r 41%|####" + keyError, keyError},
	} {
		if got, want := strings.Join(firstTraceback(tt.log), "\n"), strings.TrimSpace(tt.want); got != want {
			t.Errorf("%s: got %q, want %q", tt.name, got, want)
		}
	}
}

func FuzzFirstTraceback(f *testing.F) {
	f.Add(lostPeer + mixed + launcher)
	f.Fuzz(func(t *testing.T, log string) {
		for _, line := range firstTraceback(log) {
			if !strings.Contains(log, line) {
				t.Errorf("got the line %q, want lines of %q", line, log)
			}
		}
	})
}
