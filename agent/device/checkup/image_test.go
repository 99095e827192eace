package checkup

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/test/expect"
)

func TestABareDigestMustBeOnTheNode(t *testing.T) {
	for _, digest := range []string{"sha256:" + strings.Repeat("a", 64), "sha256:short"} {
		_, err := findStored(oci.Store{Dir: t.TempDir()}, digest)
		expect.Equal(t, "error", fmt.Sprint(err), "image "+digest+" is not on this node")
	}
}
