package manual

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAMovedSectionIsNamedByItsPagesTitle(t *testing.T) {
	first := listings()[0]
	expect.Equal(t, "a listed page", titleOf(first.page+"#anchor"), first.title)
	expect.Equal(t, "another page", titleOf("fleet/unlisted.md#anchor"), "unlisted.md")
}
