package runner

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestSavesAreEmptyUntilTheJobWritesAnywhereInThem(t *testing.T) {
	for _, file := range []string{"", "epoch-2/model", "epoch-1/model", "epoch-2/.hidden", "model", "model.job", "epoch-3"} {
		saves := &Saves{Dir: t.TempDir()}
		if err := saves.open(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(saves.Close)
		err := errors.Join(saves.Begin("epoch-1"), saves.Begin("epoch-2"))
		if file != "" {
			err = errors.Join(err, os.WriteFile(filepath.Join(saves.Dir, file), nil, 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, want := saves.Empty(), file == ""; got != want {
			t.Errorf("with the file %q: got empty %v, want %v", file, got, want)
		}
	}
}
