package atomicfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestWriteLeavesOnlyTheFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	for want, temp := range map[string]string{"by a fixed name": path + ".tmp", "unique": ""} {
		o := Options{Mode: 0o600, Temp: temp, Sync: true}
		if err := Write(path, []byte(want), o); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
		if err := Write(dir+"/.", nil, o); err == nil {
			t.Error("got no error, want one for a directory")
		}
		if got, err := os.ReadDir(dir); len(got) != 1 {
			t.Errorf("got %v, %v, want one file", got, err)
		}
	}
}
