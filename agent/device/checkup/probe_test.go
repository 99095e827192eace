package checkup

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
)

func TestTheProbeTellsWhatAJobFinds(t *testing.T) {
	dir := t.TempDir()
	python := filepath.Join(dir, "python")
	expect.NoError(t, os.WriteFile(python, nil, 0o700))
	for name, found := range map[string]bool{python: true, python + "3": false} {
		var out bytes.Buffer
		var got containerView
		expect.NoError(t, Probe([]string{name, os.DevNull, filepath.Join(dir, "nvidia0")}, &out))
		expect.NoError(t, json.Unmarshal(out.Bytes(), &got))
		expect.Equal(t, "it may write into its root", got.WriteError == "", unix.Access("/", unix.W_OK) == nil)
		expect.Equal(t, "view", got, containerView{WriteError: got.WriteError, HasPython: found, Readable: []string{os.DevNull}})
	}
	expect.Equal(t, "error without arguments", fmt.Sprint(Probe(nil, io.Discard)), "the name of a Python is missing")
}
