package access

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/testenv"
)

func TestNoOffsetOrFileBoundaryUnmasksASecret(t *testing.T) {
	const log, want = "login hunter2 ok, hunt hunter2hunter2\nhunte", "login ******* ok, hunt **************\n"
	for cut := 1; cut < len(log); cut += testenv.Size(7, 1) {
		dir := t.TempDir()
		for at, text := range map[int]string{0: log[:cut], cut: log[cut:], 1000: "after a gap"} {
			os.WriteFile(filepath.Join(dir, fmt.Sprint("log.", at)), []byte(text), 0o600)
		}
		for from := range len(want) {
			got := ""
			for offset := int64(from); ; {
				data, at, err := readMasked(dir, offset, make([]byte, 16), []string{"hunter2"})
				if err != nil || len(data) == 0 {
					break
				}
				got, offset = got+string(data), at+int64(len(data))
			}
			if want := want[from:] + "after a gap"; got != want {
				t.Fatalf("cut at %d, read from %d: got %q, want %q", cut, from, got, want)
			}
		}
	}
}
