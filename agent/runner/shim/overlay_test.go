//go:build linux

package shim

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAnOverlaysOptionsQuoteTheirSeparators(t *testing.T) {
	expect.Equal(t, "the options", overlayOptions("/u,1", `/w\`, "/top:1", "/image"), `lowerdir=/top\:1:/image,upperdir=/u\,1,workdir=/w\\`)
}

func TestAnImageWithoutAnAccountLayerSaysWhy(t *testing.T) {
	err := Overlay{Fault: "no metacopy"}.mountOnDisk(filepath.Join(t.TempDir(), "no", "folder"), Reach{})
	expect.Equal(t, "the cause", fmt.Sprint(err), "no metacopy")
}

func TestARootGetsItsMissingAndItsReadOnlyFolders(t *testing.T) {
	upper, work, err := makeUpper(t.TempDir())
	expect.NoError(t, err)
	expect.Equal(t, "the layer's folders", []string{filepath.Base(upper), filepath.Base(work)}, []string{"upper", "work"})
	expect.NoError(t, Overlay{At: upper, Dirs: []string{"/lib/site-packages"}, ReadOnly: []string{"lib/site-packages"}}.prepareDirs(Reach{}))
	info, err := os.Stat(filepath.Join(upper, "lib/site-packages"))
	expect.NoError(t, err)
	expect.Equal(t, "the mode", info.Mode(), fs.ModeDir|0o555)
	expect.Equal(t, "a missing read-only folder is reported", errors.Is(Overlay{At: upper, ReadOnly: []string{"no"}}.prepareDirs(Reach{}), fs.ErrNotExist),
		true)
}
